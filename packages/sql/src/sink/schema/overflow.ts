import type { MessageBatch } from "@mqb/sdk";
import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import type { Dialect } from "../../contract/dialect.ts";
import { Members } from "../rows/members.ts";
import { payloadAt } from "../rows/rows.ts";
import { digitsOf } from "../values/values.ts";

/** Inspects the JSON text of a value that is not null. */
type Overflows = (json: string) => boolean;

/** More than microseconds, which neither PostgreSQL nor MySQL stores. */
const NANOSECONDS = /\.\d{6}0*[1-9]/;
const NUMBER = /^(?:-?\d|"-?Infinity"$|"-?\d+(?:\.\d+)?(?:e[+-]?\d+)?"$)/i;
/**
 * SQLite stores any value in any column. These test whether a value is in a form that a server takes for the declared type.
 * They read no value, and are narrower than `readDateTime`, because the server receives the text.
 */
const DECLARED: Partial<Record<ColumnType["kind"], RegExp>> = {
  boolean: /^"?(?:[01]|true|false)"?$/,
  integer: /^-?\d+$/,
  float: NUMBER,
  decimal: NUMBER,
  date: /^"\d{4}-\d\d-\d\d(?:[T ][0:.]+Z?)?"$/,
  time: /^"\d\d:\d\d(?::\d\d(?:\.\d{1,6}0*)?)?"$/,
  timestamp: /^"\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,6}0*)?)? ?(?:Z|UTC|[+-][\d:]+)?)?"$/,
};

/**
 * Returns the columns for which the batch has a value that the database's closest type cannot store. Most values of such
 * a source type do fit: pandas, for example, writes every timestamp as nanoseconds.
 */
export function overflowingColumns(
  batch: MessageBatch,
  columns: readonly ColumnDescription[],
  dialect: Dialect,
): Set<string> {
  const checks = new Map(columns.map((column) => [column.name, checksOf(column, dialect)]));
  const found = new Set<string>();
  if (dialect.ignoresTypes || [...checks.values()].every(({ length }) => length === 0)) return found;
  const members = new Members();
  for (let index = 0; index < batch.length; index++) {
    const { bytes, start, end } = payloadAt(batch, index);
    if (!members.read(bytes, start, end)) continue;
    for (const [i, name] of members.shape.names.entries()) {
      for (const overflows of checks.get(name) ?? []) {
        const json = bytes.toString("latin1", members.starts[i], members.ends[i]);
        if (json !== "null" && overflows(json)) found.add(name);
      }
    }
  }
  return found;
}

/** Whether the type has times that only a text column stores. */
export function hasNanoseconds(type: ColumnType, dialect: Dialect): boolean {
  if (type.kind === "array") return dialect.hasArrays === true && hasNanoseconds(type.element, dialect);
  return (type.kind === "time" || type.kind === "timestamp") && type.precision > 6 && !dialect.ignoresTypes;
}

/** The type that stores the JSON form of every value of `type`. */
export function asText(type: ColumnType): ColumnType {
  return type.kind === "array" ? { kind: "array", element: asText(type.element) } : { kind: "string" };
}

function checksOf({ type, native }: ColumnDescription, dialect: Dialect): Overflows[] {
  const checks: Overflows[] = [];
  const declared = native?.unenforced ? DECLARED[type.kind] : undefined;
  if (declared) checks.push((json) => !declared.test(json));
  if (hasNanoseconds(type, dialect)) checks.push((json) => NANOSECONDS.test(json));
  const { decimalLimit } = dialect;
  if (decimalLimit && type.kind === "decimal" && type.precision === undefined)
    checks.push((json) => {
      const { precision, scale } = digitsOf(json.replaceAll('"', ""));
      return precision > 0 && (scale > decimalLimit.scale || precision - scale > decimalLimit.integerDigits);
    });
  return checks;
}
