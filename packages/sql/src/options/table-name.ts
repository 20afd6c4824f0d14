import { invalidConfig } from "../errors.ts";

/** The name of a table and, optionally, its schema. */
export interface TableName {
  readonly schema?: string;
  readonly table: string;
  /** The name as configured, for messages. */
  readonly written: string;
  /** PostgreSQL must not fall back to the lowercase name. */
  readonly exact?: boolean;
}

/** How a database names its tables. */
export interface NameRules {
  /**
   * What qualifies a table's name: one of the database's `schemas`, or one of the server's `databases`. Only a target with
   * schemas keeps the qualifier of a copied table. Default: tables are copied by their bare names.
   */
  readonly namespaces?: "schemas" | "databases";
  /** The schema of a table whose name has none, unless the URL selects another. Default: the name of the database. */
  readonly defaultSchema?: string;
  /** Whether table names that differ in case are different tables. Default: it depends on the server. */
  readonly tableCase?: "sensitive" | "insensitive";
}

const PART = '"(?:[^"]|"")+"|`(?:[^`]|``)+`|[^."`][^.]*';
const QUALIFIED = new RegExp(`^(?:(${PART})\\.)?(${PART})$`);

/** Parses `table` or `schema.table`. A part that contains a dot must be in double quotes or backticks. */
export function tryParseTableName(written: string): TableName | undefined {
  const [, schema, table] = QUALIFIED.exec(written) ?? [];
  if (table === undefined || written.includes("\0")) return undefined;
  return {
    ...(schema !== undefined && { schema: unquote(schema) }),
    table: unquote(table),
    written,
    ...(unquote(table) !== table && { exact: true }),
  };
}

/** @throws A `config` error if the name is missing or malformed. */
export function parseTableName(written: string | null | undefined, field: string): TableName {
  const name = tryParseTableName(written ?? "");
  if (name) return name;
  const rule = 'use table or schema.table, with "quotes" around a part that contains a dot';
  throw invalidConfig(`${field} is "${written ?? ""}": ${rule}`);
}

/** Parses the name of a table that mqb owns, which statements may use without quoting. */
export function parsePlainTableName(written: string, field: string): TableName {
  if (/^\w+(?:\.\w+)?$/.test(written)) return parseTableName(written, field);
  throw invalidConfig(`${field} is "${written}": use only letters, digits, underscores and at most one dot`);
}

/**
 * Returns the table that mirrors a source table. PostgreSQL keeps the source's schema, or a MySQL database as a schema.
 * MySQL and SQLite put every table into the database of their URL.
 * @param source A name as in `mqb.change.table`.
 * @param targetSchema The target's option `schema`, which replaces that of the source.
 */
export function mirrorTableName(source: string, { namespaces }: NameRules, targetSchema?: string | null): TableName {
  const dot = source.indexOf(".");
  const parsed = source.startsWith('"') ? tryParseTableName(source) : undefined;
  const { schema: sourceSchema, table } = parsed ?? {
    schema: dot < 0 ? undefined : source.slice(0, dot),
    table: source.slice(dot + 1),
  };
  const schema = targetSchema ?? sourceSchema;
  return namespaces === "schemas" && schema !== undefined
    ? { schema, table, written: `${schema}.${table}`, exact: true }
    : { table, written: table, exact: true };
}

/** The name of a table that a catalog lists. */
export function catalogName(table: string, schema?: string): TableName {
  return schema === undefined ? { table, written: table } : { schema, table, written: `${schema}.${table}` };
}

function unquote(part: string): string {
  const quote = part[0]!;
  return quote === '"' || quote === "`" ? part.slice(1, -1).replaceAll(quote + quote, quote) : part;
}

/** Quotes an identifier for PostgreSQL or SQLite. */
export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** Quotes a string for SQLite, or for PostgreSQL with `standard_conforming_strings`. */
export function quoteString(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** Returns the table's name for use in a statement. */
export function qualifiedName({ schema, table }: TableName, quote: (name: string) => string = quoteIdentifier): string {
  return schema === undefined ? quote(table) : `${quote(schema)}.${quote(table)}`;
}

/** Whether a name from the catalog is one of `names`. A missing schema matches any. */
export function isAmong(name: TableName, names: readonly TableName[], { tableCase }: NameRules): boolean {
  const fold = (text: string): string => (tableCase === "sensitive" ? text : text.toLowerCase());
  return names.some(
    ({ schema, table }) =>
      fold(table) === fold(name.table) && (schema === undefined || name.schema === undefined || schema === name.schema),
  );
}
