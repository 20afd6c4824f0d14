import { type ColumnInfo, quoteIdentifier } from "@mqb/sql";
import { withoutQuotes } from "../convert.ts";
import { JSON_TYPES, type UserType } from "../user-types.ts";
import type { PageColumn } from "./page-rows.ts";

/** Element types that JSON represents natively: booleans, numbers and JSON. */
const JSON_NATIVE_TYPES = new Set([16, 20, 21, 23, 700, 701, 1700, 114, 3802]);

/**
 * Returns the expression and JSON format of each column.
 * @param userTypes The user-defined types, by column.
 */
export function pageColumns(
  columns: readonly ColumnInfo[],
  rfc3339: boolean,
  userTypes: ReadonlyMap<string, UserType>,
): PageColumn[] {
  return columns.map(({ name, type }) => {
    const c = quoteIdentifier(name);
    const column = (form: PageColumn["form"], sql: string): PageColumn => ({ name, sql, form });
    const plain = withoutQuotes(type);
    const user = userTypes.get(name);
    // `to_jsonb` alone would turn composite elements into objects, which cannot be written back to an array.
    if (user?.kind === "array")
      return column(
        "json",
        arrayJson(c, JSON_NATIVE_TYPES.has(user.element) ? c : `${c}::text[]`, JSON_TYPES.has(user.element)),
      );
    if (user?.kind === "json") return column("json", `translate(${c}::text, E'\\n\\r', '  ')`);
    switch (plain) {
      case "pg_catalog.int2":
      case "pg_catalog.int4":
      case "pg_catalog.int8":
      case "pg_catalog.jsonb":
        return column("json", c);
      case "pg_catalog.bool":
        return column("bool", c);
      case "pg_catalog.float4":
        return column("float", `${c}::float8`);
      case "pg_catalog.float8":
        return column("float", c);
      case "pg_catalog.json":
        // `json` keeps its whitespace, and line breaks occur only between tokens.
        return column("json", `translate(${c}::text, E'\\n\\r', '  ')`);
      case "pg_catalog.bytea":
        return column("hex", c);
      case "pg_catalog.timestamptz":
        return rfc3339
          ? column("json", timeJson(c, `to_char(${c} AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"')`))
          : column("text", c);
      case "pg_catalog.timestamp":
        return rfc3339 ? column("json", timeJson(c, `to_char(${c}, 'YYYY-MM-DD"T"HH24:MI:SS.US')`)) : column("text", c);
      case "pg_catalog.text":
      case "pg_catalog.varchar":
      case "pg_catalog.numeric":
      case "pg_catalog.date":
      case "pg_catalog.uuid":
        return column("text", c);
      case "pg_catalog._json":
      case "pg_catalog._jsonb":
        return column("json", arrayJson(c, c, true));
      default:
        // The cast to text can differ from COPY's output: it removes the padding of char(n).
        return /^pg_catalog\._/.test(plain) ? column("json", arrayJson(c, c)) : column("text", `${c}::text`);
    }
  });
}

/**
 * An array that a JSON array cannot represent becomes its literal: one that does not start at 1, such as `[0:1]={1,2}`,
 * or one with a JSON element that would be read as SQL NULL or as another dimension.
 */
function arrayJson(c: string, elements: string, holdsJson = false): string {
  const isAmbiguous = holdsJson
    ? ` OR EXISTS (SELECT FROM unnest(${c}) mqb_element WHERE json_typeof(mqb_element::text::json) IN ('null', 'array'))`
    : "";
  const hasBounds = `strpos(replace(array_dims(${c}), '[1:', ''), '[') > 0`;
  return `CASE WHEN ${hasBounds}${isAmbiguous} THEN to_json(${c}::text)::text ELSE to_jsonb(${elements})::text END`;
}

/** RFC 3339 has no infinity and no year before 1, so such times use PostgreSQL's format. */
function timeJson(c: string, formatted: string): string {
  return `CASE WHEN ${c} IS NULL THEN NULL WHEN isfinite(${c}) AND ${c} >= '0001-01-01' THEN '"' || ${formatted} || '"' ELSE to_json(${c}::text)::text END`;
}
