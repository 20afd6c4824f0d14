import type { TempDir } from "@mqb/testkit";
import type { Kind, Value } from "./value.ts";

export interface Column {
  readonly name: string;
  readonly type: string;
}

/** A source row has one value, so that its rejection hides no other. Its remaining columns are NULL. */
export interface SourceRow {
  readonly id: number;
  readonly column: Column;
  /** In the system's own syntax, or `NULL`. */
  readonly literal: string;
}

/** A table as the vendor's client reads it. */
export interface Contents {
  /** The declared type of each column. */
  readonly types: ReadonlyMap<string, string>;
  /** The values by `id` and column. */
  readonly rows: ReadonlyMap<number, ReadonlyMap<string, Value>>;
}

/** An empty database of one system. Every table has the integer key `id`. */
export interface Database extends AsyncDisposable {
  create(table: string, columns: readonly Column[]): Promise<void>;
  insert(table: string, rows: readonly SourceRow[]): Promise<void>;
  read(table: string): Promise<Contents>;
  /** The input of each reader. `CHANGE_STREAM` also runs once before the rows are inserted. */
  inputs(table: string): Readonly<Record<string, object>>;
  /** An output that creates the table, unless it is prepared. */
  output(table: string, isPrepared: boolean): object;
}

export const CHANGE_STREAM = "change stream";

export interface System {
  readonly name: string;
  /** The file name of its page in docs/types, and the page's title and a sentence for its introduction. */
  readonly page: string;
  readonly title?: string;
  readonly note?: string;
  /** The edge values of each type. The first one is the example on the page. */
  readonly values: Readonly<Record<string, readonly string[]>>;
  /** The types of the hand-made columns. Each receives every value, unless `isPlausible` excludes it. */
  readonly targets: readonly string[];
  isPlausible?(kind: Kind, target: string): boolean;
  /** Whether the type that corresponds to this value's has no such value, so that a created column may reject it. */
  lacks(value: Value, sourceType: string): boolean;
  open(name: string, dir: TempDir): Promise<Database>;
}

export function serverUrl(server: string, database?: string): string {
  const url = process.env[`MQB_TEST_${server.toUpperCase()}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up`);
  return database ? new URL(`/${database}`, url).href : url;
}

/** Builds `Contents` from rows that include `id`. */
export function contentsOf(types: ReadonlyMap<string, string>, rows: readonly ReadonlyMap<string, Value>[]): Contents {
  return { types, rows: new Map(rows.map((row) => [Number((row.get("id") as { text: string }).text), row])) };
}

/** Whether a scalar of one of these kinds, alone or in an array, matches the pattern. */
export function matches(value: Value, kinds: readonly Kind[], pattern: RegExp): boolean {
  if (value?.kind === "array") return value.items.some((item) => matches(item, kinds, pattern));
  if (value?.kind === "json") return matches(value.root, kinds, pattern);
  return value !== null && "text" in value && kinds.includes(value.kind) && pattern.test(value.text);
}

/** The readers and the writer that the SQL databases share, with the defaults of `mqb copy`. */
export function sqlEndpoints(url: string): Pick<Database, "inputs" | "output"> {
  return {
    inputs: (table) => ({
      scan: { sqlx: { url, table, ...STANDARD } },
      cursor: { sqlx: { url, table, cursor_column: "id", ...STANDARD } },
    }),
    output: (table) => ({ sqlx: { url, table, columns: "detect", auto_create_table: true, ...STANDARD } }),
  };
}

/** The matrix describes the values of the short form. */
export const STANDARD = { value_format: "standard" } as const;

export function checkpoint(dir: TempDir, id: string): object {
  return { cursor_id: id, checkpoint_store: `file://${dir.file(`${id}.json`)}` };
}

export function definitions(columns: readonly Column[]): string {
  return columns.map(({ name, type }) => `${name} ${type}`).join(", ");
}

export function insertStatement(table: string, { id, column, literal }: SourceRow): string {
  return `INSERT INTO ${table} (id, ${column.name}) VALUES (${id}, ${literal})`;
}
