import { isUtf8 } from "node:buffer";
import { contentsOf, definitions, matches, type System, serverUrl, STANDARD } from "../system.ts";
import { type Kind, parse, type ScalarKind, type Value } from "../value.ts";

const NUMBERS: readonly Kind[] = ["boolean", "number", "float32", "float64", "bits", "bytes"];
/** The kinds that each hand-made column receives. A rejected insert takes long, so other pairs are omitted. */
const TARGETS: Readonly<Record<string, readonly Kind[] | undefined>> = {
  "Nullable(Bool)": ["boolean", "bits"],
  "Nullable(UInt8)": ["boolean", "bits"],
  "Nullable(Int64)": NUMBERS,
  "Nullable(Decimal(10, 2))": NUMBERS,
  "Nullable(Float32)": NUMBERS,
  "Nullable(Float64)": NUMBERS,
  "Nullable(String)": undefined,
  "Nullable(FixedString(4))": ["bytes", "char"],
  "Nullable(Date)": ["timestamp"],
  "Nullable(DateTime('UTC'))": ["timestamp", "time"],
  "Nullable(DateTime64(3, 'UTC'))": ["timestamp"],
  "Nullable(UUID)": ["uuid", "bytes"],
  "Array(Nullable(Int32))": ["array"],
};

const KINDS: readonly (readonly [RegExp, ScalarKind, string?])[] = [
  [/Bool/, "boolean"],
  [/Int\d|Decimal/, "number"],
  [/Float32/, "float32", "toString(toFloat64(?))"],
  [/Float64/, "float64"],
  [/DateTime/, "timestamp", "toString(?, 'UTC')"],
  [/Date/, "timestamp"],
  [/UUID/, "uuid"],
  [/String/, "bytes", "lower(hex(?))"],
];

type Nested = string | null | Nested[];

function readerOf(name: string, type: string): { selected: string; read: (stored: Nested) => Value } {
  if (/^(?:Map|Tuple)/.test(type))
    return { selected: `toJSONString(${name})`, read: (stored) => parse("json", stored as string) };
  const [, kind = "text", scalar = "toString(?)"] = KINDS.find(([pattern]) => pattern.test(type)) ?? [];
  const select = (value: string, depth: number): string =>
    depth === 0 ? scalar.replace("?", value) : `arrayMap(x${depth} -> ${select(`x${depth}`, depth - 1)}, ${value})`;
  const read = (stored: Nested): Value => {
    if (Array.isArray(stored)) return { kind: "array", items: stored.map(read) };
    // A String holds text or bytes.
    const bytes = kind === "bytes" && stored !== null ? Buffer.from(stored, "hex") : undefined;
    return bytes && isUtf8(bytes) && !bytes.includes(0) ? parse("text", bytes.toString()) : parse(kind, stored);
  };
  return { selected: select(name, type.split("Array(").length - 1), read };
}

async function query(sql: string): Promise<Nested[][]> {
  const { origin, username, password } = new URL(serverUrl("clickhouse"));
  const headers = { "X-ClickHouse-User": username, "X-ClickHouse-Key": password };
  const response = await fetch(origin, { method: "POST", headers, body: sql });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Nested[]]));
}

const nullable = (values: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(Object.entries(values).map(([type, all]) => [`Nullable(${type})`, all]));

export const clickhouse: System = {
  name: "ClickHouse",
  page: "clickhouse.md",
  values: {
    ...nullable({
      Bool: ["true", "false"],
      Int8: ["-128", "10"],
      UInt32: ["4294967295"],
      Int64: ["9007199254740993", "-9223372036854775808"],
      UInt64: ["18446744073709551615"],
      Int128: ["'-170141183460469231731687303715884105728'"],
      "Decimal(10, 2)": ["'1.50'", "'-99999999.99'"],
      "Decimal(76, 40)": ["'0.1234567890123456789012345678901234567891'"],
      Float32: ["0.1", "nan", "-inf"],
      Float64: ["0.1", "1e300", "inf"],
      String: ["'é ✓ 🚀'", "''", "' a '", "'00ff'"],
      "FixedString(4)": ["unhex('00ff5c27')", "unhex('ff101010')"],
      Date: ["'2024-02-29'", "'2149-06-06'"],
      Date32: ["'1900-01-01'"],
      "DateTime('UTC')": ["'2024-01-02 03:04:05'", "'2106-02-07 06:28:15'"],
      "DateTime64(3, 'Asia/Tokyo')": ["'2024-01-02 03:04:05.678'"],
      "DateTime64(9, 'UTC')": ["'2024-01-02 03:04:05.123456789'", "'2024-01-02 03:04:05'"],
      UUID: ["'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"],
      "Enum8('a' = 1, 'b' = 2)": ["'b'"],
      IPv6: ["'fe80::1'"],
    }),
    "LowCardinality(Nullable(String))": ["'a'"],
    "Array(Nullable(Int32))": ["[1, NULL, -3]", "[]"],
    "Array(Array(String))": ["[['a'], ['b', 'c']]"],
    "Map(String, Int32)": ["map('a', 1)"],
    "Tuple(n Int32, t String)": ["(1, 'two')"],
  },
  targets: Object.keys(TARGETS),
  isPlausible: (kind, target) => TARGETS[target]?.includes(kind) ?? true,
  lacks: (value, sourceType) =>
    // SQLite values that contradict their declared type.
    (sourceType === "INT" && value?.kind !== "number") ||
    (sourceType === "TIMESTAMP" && !matches(value, ["timestamp"], /:\d\d$/)) ||
    matches(value, ["number"], /nan|inf/i) ||
    // A decimal without a precision gets 35 digits before the point and 30 after it.
    (/^numeric$/i.test(sourceType) && matches(value, ["number", "float64"], /e-40|e\+?300|\.\d{31}/)) ||
    matches(value, ["timestamp"], /^(?!(?:19|2[0-2])\d\d-)|-00/),
  async open(name) {
    await query(`CREATE DATABASE ${name}`);
    const connection = { url: serverUrl("clickhouse"), database: name };
    return {
      async create(table, columns) {
        await query(`CREATE TABLE ${name}.${table} (id Int32, ${definitions(columns)}) ENGINE = MergeTree ORDER BY id`);
      },
      async insert(table, rows) {
        const names = [...new Set(rows.map(({ column }) => column.name))];
        const tuples = rows.map(
          ({ id, column, literal }) =>
            `(${id}, ${names.map((one) => (one === column.name ? literal : "NULL")).join()})`,
        );
        await query(`INSERT INTO ${name}.${table} VALUES ${tuples.join()}`);
      },
      async read(table) {
        const columns = (await query(`DESCRIBE ${name}.${table} FORMAT JSONCompactEachRow`)) as [string, string][];
        const readers = columns.map(([column, type]) => ({ column, ...readerOf(column, type) }));
        const list = readers.map(({ selected }) => selected).join();
        const rows = await query(`SELECT ${list} FROM ${name}.${table} FORMAT JSONCompactEachRow`);
        return contentsOf(
          new Map(columns.map(([column, type]) => [column, type])),
          rows.map((row) => new Map(readers.map(({ column, read }, i) => [column, read(row[i]!)]))),
        );
      },
      inputs: (table) => ({
        scan: { clickhouse: { ...connection, table } },
        cursor: { clickhouse: { ...connection, table, cursor_column: "id" } },
      }),
      output: (table, isPrepared) => ({
        clickhouse: {
          ...connection,
          table,
          ...STANDARD,
          ...(isPrepared ? { apply_changes: false } : { auto_create_table: true }),
        },
      }),
      [Symbol.asyncDispose]: async () => void (await query(`DROP DATABASE ${name} SYNC`)),
    };
  },
};
