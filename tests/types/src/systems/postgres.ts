import pg from "pg";
import { vi } from "vitest";
import {
  CHANGE_STREAM,
  checkpoint,
  contentsOf,
  definitions,
  insertStatement,
  matches,
  type System,
  serverUrl,
  sqlEndpoints,
  STANDARD,
} from "../system.ts";
import { parse, type ScalarKind, type Value } from "../value.ts";

const VALUES: Readonly<Record<string, readonly string[]>> = {
  boolean: ["true", "false"],
  smallint: ["-32768", "32767", "10", "0"],
  integer: ["2147483647", "-2147483648", "127", "20240102", "1704164645"],
  bigint: ["9007199254740993", "-9223372036854775808", "9223372036854775807"],
  numeric: ["-0.10", "123456789012345678901234567890.123456789", "1e-40", "0.12345678901234567", "53", "NaN"],
  "numeric(10,2)": ["1.50", "-99999999.99"],
  real: ["0.1", "19.99", "-3.4e38", "1e-45", "-0", "NaN", "Infinity"],
  "double precision": ["0.1", "0.123456789012", "1e300", "5e-324", "100", "123456789012345680", "NaN", "-Infinity"],
  money: ["1234.5", "-92233720368547758.08"],
  text: ["é ✓ 🚀", "", " a ", 'tab\tline\nquote"backslash\\', "{1,2}", "null", "\\x00", "00ff", "007", "12", "1.5"],
  "varchar(5)": ["abc  "],
  "char(5)": ["ab"],
  bytea: ["\\x00ff5c27", "", "\\x10", "\\x6162", "\\x20240102", "\\xa0eebc999c0b4ef8bb6d6bb9bd380a11"],
  "bit(4)": ["1010", "0001"],
  varbit: ["101", ""],
  date: ["2024-02-29", "0001-01-01", "9999-12-31", "0044-03-15 BC", "infinity"],
  time: ["03:04:05.678901", "03:04:05", "24:00:00"],
  timetz: ["03:04:05+02"],
  timestamp: ["2024-01-02 03:04:05.678901", "2024-01-02", "12024-01-02 03:00", "0044-03-15 00:00 BC", "infinity"],
  timestamptz: ["2024-01-02 03:04:05.5+02", "1969-12-31 23:59:59.999999+00", "0044-03-15 12:00+00 BC", "-infinity"],
  interval: ["1 year 2 mons -3 days 04:05:06.7", "-00:00:01", "1 day"],
  uuid: ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
  json: ['{"b": 1,  "a":[1.50,null]}', '"text"', '"1"', "1", "true", "null"],
  jsonb: ['{"a": [1.50, null], "b": 12345678901234567890}', '"text"', "[1, 2]"],
  "int[]": ["{1,NULL,-3}", "{}", "{{1,2},{3,4}}"],
  "text[]": ['{"a,b","c\\"d",NULL,"NULL",""}', "{ab}"],
  "boolean[]": ["{t,f,NULL}"],
  "numeric[]": ["{1.50,12345678901234567890.5}"],
  "real[]": ["{0.1,NaN}"],
  "bytea[]": ['{"\\\\x00ff"}', '{"\\\\x10"}'],
  "timestamptz[]": ['{"2024-01-02 03:04:05.5+00"}'],
  "uuid[]": ["{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}"],
  "jsonb[]": ['{"{\\"a\\": 1}"}'],
  mood: ["sad"],
  "mood[]": ["{sad,NULL}"],
  posint: ["5"],
  pair: ["(1,two)"],
  inet: ["192.168.0.1/24", "::1"],
  macaddr: ["08:00:2b:01:02:03"],
  int4range: ["[1,5)", "empty"],
  point: ["(1.5,2)"],
  tsvector: ["a:1 b:2"],
  xml: ['<a b="1">x</a>'],
};

const USER_TYPES = `CREATE TYPE mood AS ENUM ('sad', 'happy'); CREATE TYPE pair AS (n int, t text);
  CREATE DOMAIN posint AS int CHECK (value > 0)`;

const KINDS: readonly (readonly [RegExp, ScalarKind | "json"])[] = [
  [/^boolean/, "boolean"],
  [/^(?:smallint|integer|bigint|numeric|posint)/, "number"],
  [/^real/, "float32"],
  [/^double/, "float64"],
  [/^character\(/, "char"],
  [/^bytea/, "bytes"],
  [/^bit/, "bits"],
  [/^(?:date|timestamp)/, "timestamp"],
  [/^time/, "time"],
  [/^uuid/, "uuid"],
  [/^json/, "json"],
];

type Nested = string | null | Nested[];
const TEXT_ARRAY = 1009;
const parseArray = pg.types.getTypeParser(TEXT_ARRAY as number) as (text: string) => Nested;

function valueIn(type: string, text: string | null): Value {
  const kind = KINDS.find(([pattern]) => pattern.test(type))?.[1] ?? "text";
  const read = (item: Nested): Value => {
    if (Array.isArray(item)) return { kind: "array", items: item.map(read) };
    return parse(kind, kind === "bytes" ? (item?.slice(2) ?? null) : item);
  };
  return read(text !== null && type.endsWith("[]") ? parseArray(text) : text);
}

export const postgres: System = {
  name: "PostgreSQL",
  page: "postgresql.md",
  note: "`mood` is an enum, `pair` a composite type and `posint` a domain.",
  values: Object.fromEntries(Object.entries(VALUES).map(([type, all]) => [type, all.map((text) => `'${text}'`)])),
  targets: [
    ...["boolean", "integer", "bigint", "numeric", "numeric(10,2)", "real", "double precision", "text", "varchar(5)"],
    ...["char(5)", "bytea", "bit(12)", "varbit", "date", "time", "timestamp(0)", "timestamptz", "uuid", "jsonb"],
    ...["int[]", "text[]", "bytea[]"],
  ],
  lacks: (value) =>
    matches(value, ["text", "string"], /\0/) ||
    matches(value, ["timestamp"], /^0000|-00/) ||
    matches(value, ["time"], /^-|^\d{3}/),
  async open(name, dir) {
    const admin = new pg.Client(serverUrl("postgres"));
    await admin.connect();
    await admin.query(`CREATE DATABASE ${name}`);
    const url = serverUrl("postgres", name);
    await admin.query(`ALTER DATABASE ${name} SET synchronous_commit = off`);
    const types = { getTypeParser: () => String } as pg.CustomTypesConfig;
    const options = "-c timezone=UTC -c synchronous_commit=on";
    const client = new pg.Client({ connectionString: url, options, types });
    await client.connect();
    await client.query(USER_TYPES);
    const query = async (text: string) => (await client.query<(string | null)[]>({ text, rowMode: "array" })).rows;
    const { inputs, output } = sqlEndpoints(url);
    const cdc = (table: string, consume: string) => {
      const id = `${name}_${table}_${consume}`;
      return { postgres_cdc: { url, publication: table, slot_name: id, consume, ...STANDARD, ...checkpoint(dir, id) } };
    };
    return {
      async create(table, columns) {
        await client.query(`CREATE TABLE ${table} (id int PRIMARY KEY, ${definitions(columns)});
          CREATE PUBLICATION ${table} FOR TABLE ${table}`);
      },
      async insert(table, rows) {
        await client.query(rows.map((row) => insertStatement(table, row)).join(";"));
      },
      async read(table) {
        const columns = (await query(`SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute
          WHERE attrelid = '${table}'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`)) as [
          string,
          string,
        ][];
        const rows = await query(`SELECT * FROM ${table}`);
        return contentsOf(
          new Map(columns),
          rows.map((row) => new Map(columns.map(([column, type], i) => [column, valueIn(type, row[i]!)]))),
        );
      },
      inputs: (table) => ({
        ...inputs(table),
        [CHANGE_STREAM]: cdc(table, "capture_new"),
        snapshot: cdc(table, "capture_all"),
      }),
      output,
      async [Symbol.asyncDispose]() {
        const active = `SELECT 1 FROM pg_replication_slots WHERE active AND database = '${name}'`;
        await vi.waitUntil(async () => (await query(active)).length === 0, { timeout: 60_000 });
        await client.end();
        await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
        await admin.end();
      },
    };
  },
};
