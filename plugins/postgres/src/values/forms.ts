import type { ValueOptions } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../client/query.ts";
import { KIND, type ValueForm, type ValueKind } from "./write.ts";

/** A user-defined type, with domains resolved to their base types. */
export type UserType =
  | { readonly kind: "scalar"; readonly base: number }
  /** `delimiter` separates the elements in the text format. */
  | { readonly kind: "array"; readonly element: number; readonly delimiter: string };

/** Smaller OIDs belong to built-in types and are the same on every server. */
const FIRST_USER_OID = 10_000;
const [BOOL, BYTEA, INT8, INT2, INT4, TEXT, JSON_TEXT, BOX, FLOAT4, FLOAT8] = [
  16, 17, 20, 21, 23, 25, 114, 603, 700, 701,
];
const [INET, BPCHAR, TIMESTAMP, TIMESTAMPTZ, NUMERIC, JSONB] = [869, 1042, 1114, 1184, 1700, 3802];

/** Every other type is a string. */
const KINDS: ReadonlyMap<number, ValueKind> = new Map<number, ValueKind>([
  [BOOL, KIND.bool],
  [BYTEA, KIND.bytes],
  [INT2, KIND.int],
  [INT4, KIND.int],
  [INT8, KIND.int],
  [FLOAT4, KIND.float],
  [FLOAT8, KIND.float],
  [JSON_TEXT, KIND.json],
  [JSONB, KIND.json],
]);

/** With `value_format: mq_bridge`, for the readers of `sqlx`. */
const MQ_BRIDGE_KINDS: ReadonlyMap<number, ValueKind> = new Map<number, ValueKind>([
  [FLOAT4, KIND.widened],
  [BPCHAR, KIND.trimmed],
  [INET, KIND.masked],
]);

const TEXT_ARRAYS =
  "143 210 270 271 272 273 629 651 719 775 791 1002 1003 1006 1008 1009 1010 1011 1012 1013 1014 1015 1017 1018 1019 1027 1028 1034 1040 1041 1182 1183 1187 1263 1270 1561 1563 2201 2207 2208 2209 2210 2211 2287 2949 2951 3221 3643 3644 3645 3735 3770 3905 3907 3909 3911 3913 3927 4073 4090 4097 4192 5039 6150 6151 6152 6153 6155 6157";

/** The element type of each built-in array. */
const ELEMENTS: ReadonlyMap<number, number> = new Map([
  ...TEXT_ARRAYS.split(" ").map((oid): [number, number] => [Number(oid), TEXT]),
  [199, JSON_TEXT],
  [1000, BOOL],
  [1001, BYTEA],
  [1005, INT2],
  [1007, INT4],
  [1016, INT8],
  [1020, BOX],
  [1021, FLOAT4],
  [1022, FLOAT8],
  [1115, TIMESTAMP],
  [1185, TIMESTAMPTZ],
  [1231, NUMERIC],
  [3807, JSONB],
]);

/** Selects the types and, recursively, their base and element types. */
const TYPES = `
WITH RECURSIVE types AS (
  SELECT oid, typtype, typbasetype, typelem FROM pg_type WHERE oid = ANY ($1::oid[])
  UNION
  SELECT t.oid, t.typtype, t.typbasetype, t.typelem FROM types s JOIN pg_type t ON t.oid IN (s.typbasetype, s.typelem)
)
SELECT t.oid, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE 0 END, coalesce(e.oid, 0), e.typdelim
FROM types t LEFT JOIN pg_type e ON e.oid = t.typelem AND e.typarray = t.oid AND t.typtype <> 'd'`;

/** The differences from the standard forms. `value_format: mq_bridge` sets all but the first, as recorded from mq-bridge. */
interface FormOptions {
  readonly rfc3339?: boolean;
  /** A domain over a scalar other than JSON is a string. */
  readonly domainsAsText?: boolean;
  /** Values look like the server's casts to `float8`, `text` and `jsonb`. */
  readonly serverCasts?: boolean;
  /** A `bytea` is Base64 instead of hex. */
  readonly base64?: boolean;
}

/** Chooses the JSON form of each type, for every reader. It caches catalog lookups, because base types never change. */
export class ValueForms {
  private readonly options: FormOptions;
  private readonly cache = new Map<number, UserType>();

  constructor(options: FormOptions = {}) {
    this.options = options;
  }

  static forQueries({ rfc3339, mqBridge = false }: ValueOptions): ValueForms {
    return new ValueForms({ rfc3339, domainsAsText: mqBridge, serverCasts: mqBridge });
  }

  static forChanges({ rfc3339, mqBridge = false }: ValueOptions): ValueForms {
    return new ValueForms({ rfc3339, domainsAsText: mqBridge, base64: mqBridge });
  }

  has(type: number): boolean {
    return type < FIRST_USER_OID || this.cache.has(type);
  }

  /** A dropped type is treated as text. */
  set(type: number, found: UserType = { kind: "scalar", base: TEXT }): void {
    this.cache.set(type, found);
  }

  /** Loads the types that are not cached. */
  async load(client: pg.ClientBase, types: Iterable<number>): Promise<void> {
    const missing = [...new Set(types)].filter((type) => !this.has(type));
    if (missing.length === 0) return;
    const rows = new Map(
      (await rawRows(client, TYPES, [`{${missing.join(",")}}`])).map((row) => [Number(row[0]), row]),
    );
    // Domains can be nested.
    const baseOf = (type: number): number => {
      const base = Number(rows.get(type)?.[1] ?? 0);
      return base === 0 ? type : baseOf(base);
    };
    for (const type of missing) {
      const base = baseOf(type);
      const [, , element, delimiter] = rows.get(base) ?? [];
      if (delimiter == null) this.set(type, { kind: "scalar", base });
      else this.set(type, { kind: "array", element: baseOf(Number(element)), delimiter });
    }
  }

  /** A user-defined type must be loaded first. */
  of(oid: number): ValueForm {
    const type = this.cache.get(oid) ?? builtIn(oid);
    const isArray = type.kind === "array";
    return {
      kind: isArray ? KIND.array : this.scalarKind(type.base, type.base !== oid),
      element: isArray ? this.elementKind(type.element) : KIND.text,
      delimiter: isArray ? type.delimiter.charCodeAt(0) : 0,
      isSpaced: this.options.serverCasts === true,
    };
  }

  private scalarKind(type: number, isDomain: boolean): ValueKind {
    const { rfc3339, domainsAsText, serverCasts, base64 } = this.options;
    if (rfc3339 && (type === TIMESTAMP || type === TIMESTAMPTZ)) return KIND.rfc3339;
    const kind = KINDS.get(type) ?? KIND.text;
    if (isDomain && domainsAsText && kind !== KIND.json && kind !== KIND.bool) return KIND.text;
    if (base64 && type === BYTEA) return KIND.base64;
    return (serverCasts ? MQ_BRIDGE_KINDS.get(type) : undefined) ?? kind;
  }

  /** A `bytea` element keeps its `\x`, which identifies it to a sink. */
  private elementKind(type: number): ValueKind {
    if (type === NUMERIC) return KIND.numeric;
    if (type !== TIMESTAMP && type !== TIMESTAMPTZ) return type === BYTEA ? KIND.text : (KINDS.get(type) ?? KIND.text);
    return this.options.serverCasts ? KIND.iso8601 : this.scalarKind(type, false);
  }
}

function builtIn(oid: number): UserType {
  const element = ELEMENTS.get(oid);
  if (element === undefined) return { kind: "scalar", base: oid };
  return { kind: "array", element, delimiter: element === BOX ? ";" : "," };
}
