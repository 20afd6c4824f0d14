export interface SourceTable {
  readonly schema: string;
  readonly table: string;
}

/** The name in `mqb.change.table`. */
export function sourceTableName({ schema, table }: SourceTable): string {
  return `${schema}.${table}`;
}

/** Orders by the bytes of the names, independent of any collation. */
export function compareTables(a: SourceTable, b: SourceTable): number {
  return (
    Buffer.compare(Buffer.from(a.schema), Buffer.from(b.schema)) ||
    Buffer.compare(Buffer.from(a.table), Buffer.from(b.table))
  );
}

/** mqb's own state tables. Capturing them would capture the writes of the capture itself. */
const INTERNAL = /^mqb_/i;

interface Pattern {
  readonly written: string;
  readonly schemas: RegExp;
  readonly matches: (table: SourceTable) => boolean;
}

type TableList = string | readonly string[];

export function splitTableList(written: TableList): readonly string[] {
  return typeof written === "string" ? written.split(",").map((item) => item.trim()) : written;
}

/** The `tables` option: `name` or `schema.name`, where `*` matches any characters and a leading `!` excludes. */
export class TablePatterns {
  private readonly included: readonly Pattern[];
  private readonly excluded: readonly Pattern[];

  constructor(written: TableList, defaultSchema: string, ignoresCase = false) {
    const patterns = splitTableList(written);
    const compile = (pattern: string): Pattern => compilePattern(pattern, defaultSchema, ignoresCase);
    this.included = patterns.filter((pattern) => !pattern.startsWith("!")).map(compile);
    this.excluded = patterns.filter((pattern) => pattern.startsWith("!")).map((item) => compile(item.slice(1)));
  }

  /** Returns the reason why a list is invalid, or `undefined`. */
  static validate(written: TableList): string | undefined {
    const patterns = splitTableList(written);
    const invalid = patterns.find((pattern) => !/^!?[^.!][^.]*(?:\.[^.]+)?$/.test(pattern));
    if (invalid !== undefined) return `"${invalid}" is not a table pattern; use name, schema.name or schema.*`;
    return patterns.some((pattern) => !pattern.startsWith("!"))
      ? undefined
      : "it selects no table; use * for all tables";
  }

  matches(table: SourceTable): boolean {
    return (
      this.included.some((candidate) => candidate.matches(table)) &&
      !this.excluded.some((candidate) => candidate.matches(table))
    );
  }

  /** Whether a table in this schema could match. */
  matchesSchema(schema: string): boolean {
    return this.included.some(({ schemas }) => schemas.test(schema));
  }

  /** The patterns that match none of `tables`. */
  unmatched(tables: readonly SourceTable[]): string[] {
    return this.included.filter(({ matches }) => !tables.some(matches)).map(({ written }) => written);
  }
}

function compilePattern(written: string, defaultSchema: string, ignoresCase: boolean): Pattern {
  const dot = written.indexOf(".");
  const name = written.slice(dot + 1);
  const regExp = (parts: readonly string[]): RegExp =>
    new RegExp(
      `^${parts.map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")).join(".*")}$`,
      ignoresCase ? "is" : "s",
    );
  const schemas = regExp(dot < 0 ? [defaultSchema] : written.slice(0, dot).split("*"));
  const tables = regExp(name.split("*"));
  return {
    written,
    schemas,
    matches: ({ schema, table }) =>
      schemas.test(schema) && tables.test(table) && (INTERNAL.test(name) || !INTERNAL.test(table)),
  };
}
