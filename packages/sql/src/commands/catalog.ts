declare module "../contract/dialect.ts" {
  interface Dialect {
    /** Without it, `mqb verify` rejects the database. */
    readonly catalog?: Catalog;
  }
}

/** The queries with which `mqb verify` finds the tables of a database. */
export interface Catalog {
  /** Each row has the schema, the table, and the reason why a mirror skips it, if there is one. */
  readonly tables: string;
  /** The default schema, and a value other than 0 if table names ignore case. */
  readonly nameSettings: string;
  /** The schema and name of each table of a publication, whose name is the parameter. */
  readonly publishedTables?: string;
}
