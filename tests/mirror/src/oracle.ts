import {
  type Column,
  type Contents,
  type Database,
  isDocumentTarget,
  type SourceDatabase,
  type Table,
  type Value,
} from "./databases/database.ts";
import { type Kind, typeOf } from "./workload/column-types.ts";

const MAX_EXAMPLES = 3;
export const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

const withoutTrailingZeros = (text: string): string => text.replace(/(\.\d*?)0*$/, "$1").replace(/\.$/, "");

/** Meilisearch prints 0.000001 as 1e-6. This moves the point in the text, because a double could hide lost digits. */
function withoutNegativeExponent(text: string): string {
  return text.replace(
    /^(-?)(\d)(?:\.(\d+))?e-([1-9]\d*)$/,
    (_, sign, first, rest = "", exponent) => `${sign}0.${"0".repeat(Number(exponent) - 1)}${first}${rest}`,
  );
}

/** Sorts keys, and keeps all digits of numbers. */
function canonicalJson(text: string): string {
  const tagged = text.replace(JSON_TOKEN, (token) =>
    token[0] === '"' ? token : `{"#":"${withoutTrailingZeros(token)}"}`,
  );
  const sorted = (_key: string, value: unknown): unknown =>
    value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  try {
    return JSON.stringify(JSON.parse(tagged, sorted));
  } catch {
    return `invalid JSON: ${text}`;
  }
}

/** Removes the differences in how servers print the same value, and no others. */
function canonical(kind: Kind, value: Value): string | null {
  if (value === null) return null;
  if (typeof value !== "string") return `${kind === "bytes" ? "" : "bytes: "}${Buffer.from(value).toString("hex")}`;
  switch (kind) {
    case "bytes":
      return `text: ${value}`;
    case "decimal":
      return withoutTrailingZeros(withoutNegativeExponent(value));
    case "float":
      return value === "" ? value : `${Number(value)}`;
    case "boolean":
      return { t: "1", f: "0" }[value] ?? value;
    case "time":
      return withoutTrailingZeros(value.replace("T", " ").replace(/(?:Z|\+00(?::00)?)$/, ""));
    case "json":
      return canonicalJson(value);
    default:
      return value;
  }
}

/** Compares the sets of columns and the multisets of rows. Returns a line for each difference. */
export function compareContents(
  columns: readonly Column[],
  source: Contents,
  target: Contents,
  ignoreCase: boolean,
): string[] {
  const fold = (name: string): string => (ignoreCase ? name.toLowerCase() : name);
  const indexIn = ({ columns }: Contents, name: string): number => columns.map(fold).indexOf(fold(name));
  const differences = [
    ...source.columns.filter((name) => indexIn(target, name) < 0).map((name) => `missing column ${name}`),
    ...target.columns.filter((name) => indexIn(source, name) < 0).map((name) => `extra column ${name}`),
  ];
  const shared = columns.filter(({ name }) => indexIn(target, name) >= 0);
  const surplus = new Map<string, number>();
  const count = (contents: Contents, weight: number): void => {
    const fields = shared.map((column) => ({ kind: typeOf(column).kind, index: indexIn(contents, column.name) }));
    for (const row of contents.rows) {
      const text = JSON.stringify(fields.map(({ kind, index }) => canonical(kind, row[index] ?? null)));
      surplus.set(text, (surplus.get(text) ?? 0) + weight);
    }
  };
  count(source, -1);
  count(target, 1);
  for (const [label, sign] of [
    ["missing", -1],
    ["extra", 1],
  ] as const) {
    const rows = [...surplus].filter(([, n]) => n * sign > 0).sort(([a], [b]) => (a < b ? -1 : 1));
    if (rows.length === 0) continue;
    const total = rows.reduce((sum, [, n]) => sum + n * sign, 0);
    const examples = rows.slice(0, MAX_EXAMPLES).map(([text]) => text.replace(/(\w{40})\w+/g, "$1…"));
    differences.push(`${total} ${label} rows (${shared.map(({ name }) => name).join(", ")}): ${examples.join(" ")}`);
  }
  return differences;
}

/** Compares tables through the vendors' clients, without any of mqb's code. */
export async function compare(source: SourceDatabase, target: Database, tables: readonly Table[]): Promise<string[]> {
  const differences: string[] = [];
  for (const table of tables) {
    const [expected, actual] = await Promise.all(
      [source, target].map((side) => side.read(source.schema, table.name, table.columns)),
    );
    const lines = actual
      ? compareContents(
          table.columns,
          expected!,
          actual,
          target.server !== "postgres" && !isDocumentTarget(target.server),
        )
      : ["missing table"];
    differences.push(...lines.map((line) => `${table.name}: ${line}`));
  }
  return differences;
}
