import { createConnection } from "mysql2/promise";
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
} from "../system.ts";
import { parse, type ScalarKind } from "../value.ts";

const VALUES: Readonly<Record<string, readonly string[]>> = {
  tinyint: ["-128", "127"],
  "tinyint(1)": ["1", "0", "5"],
  "tinyint unsigned": ["255"],
  smallint: ["-32768", "32767"],
  "mediumint unsigned": ["16777215"],
  int: ["2147483647", "-2147483648", "10", "-1"],
  "int unsigned": ["4294967295"],
  "int(5) zerofill": ["42"],
  bigint: ["9007199254740993", "-9223372036854775808"],
  "bigint unsigned": ["18446744073709551615"],
  "decimal(10,2)": ["1.50", "-99999999.99", "16"],
  "decimal(65,30)": ["-0.1", "12345678901234567890123456789012345.678901234567890123456789012345"],
  float: ["0.1", "19.99", "-3.4e38", "16777216", "1e-45"],
  double: ["0.1", "1e300", "5e-324", "100", "123456789012345680"],
  "bit(1)": ["1", "0"],
  "bit(8)": ["16", "32", "5", "53", "0", "255"],
  "bit(12)": ["16", "4095"],
  "bit(64)": ["0x27225c00", "18446744073709551615"],
  "char(5)": ["'ab'"],
  "varchar(40)": ["'é ✓ 🚀'", "''", "' a '", "'tab\\tquote\"back\\\\slash'", "'null'", "'a\\0b'", "'00ff'", "'5'"],
  "varchar(9) character set latin1": ["'é'"],
  text: ["'long'", "'2024-01-02'", "'1.5.2'", "'03:04:05'"],
  "binary(4)": ["x'ff00'", "'abcd'"],
  "binary(16)": ["x'a0eebc999c0b4ef8bb6d6bb9bd380a11'"],
  "varbinary(10)": ["x'00ff5c27'", "x''", "'text'", "x'10'", "x'1e10'"],
  blob: ["x'00ff5c270a'", "x'20240102'"],
  date: ["'2024-02-29'", "'1000-01-01'", "'9999-12-31'", "'0000-00-00'", "'2024-00-15'"],
  time: ["'03:04:05'", "'-838:59:59'"],
  "time(6)": ["'03:04:05.678901'", "'838:59:58.999999'"],
  datetime: ["'2024-01-02 03:04:05'", "'2024-01-02'", "'0000-00-00 00:00:00'"],
  "datetime(6)": ["'2024-01-02 03:04:05.678901'", "'9999-12-31 23:59:59.999999'"],
  "timestamp(3) null": ["'2024-01-02 03:04:05.678'", "'1970-01-01 00:00:01'"],
  year: ["2024", "0"],
  json: [`'{"b": 1,  "a":[1.50,null,12345678901234567890]}'`, `'"text"'`, `'"1"'`, "'true'", "'null'", "'[1,2]'"],
  "enum('a','2')": ["'a'", "'2'"],
  "set('a','b')": ["'a,b'", "''"],
  uuid: ["'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"],
  inet6: ["'fe80::1'"],
  point: ["point(1.5, -2)"],
};

/** MySQL has neither `uuid` nor `inet6`, and its own JSON parser reads 1e-45 as 1.0000000000000001e-45. */
const MYSQL_VALUES = Object.fromEntries(
  Object.entries(VALUES)
    .filter(([type]) => !/^(?:uuid|inet6)/.test(type))
    .map(([type, all]) => [type, all.filter((literal) => literal !== "1e-45")]),
);

/** The kind of each type, and an expression for its exact value. */
const KINDS: readonly (readonly [RegExp, ScalarKind | "json", string?])[] = [
  [/^(?:\w*int\b(?<!point)|decimal|year)/, "number"],
  [/^float/, "float32", "CAST(? AS DOUBLE)"],
  [/^double/, "float64"],
  [/^bit/, "bits", "BIN(?)"],
  [/binary|blob|^point/, "bytes", "LOWER(HEX(?))"],
  [/^char/, "char"],
  [/^(?:date|timestamp)/, "timestamp"],
  [/^time/, "time"],
  [/^uuid/, "uuid"],
  [/^json/, "json"],
];

function mysqlSystem(server: "mariadb" | "mysql8"): System {
  const isMariaDb = server === "mariadb";
  return {
    name: isMariaDb ? "MariaDB" : "MySQL",
    page: "mariadb.md",
    title: "MySQL and MariaDB",
    values: isMariaDb ? VALUES : MYSQL_VALUES,
    targets: [
      ...["tinyint(1)", "int", "bigint unsigned", "decimal(10,2)", "decimal(65,30)", "float", "double", "bit(1)"],
      ...["bit(12)", "bit(64)", "char(5)", "varchar(5)", "longtext", "binary(4)", "binary(16)", "longblob", "date"],
      ...["time(6)", "datetime", "timestamp(6) null", "year", "json", "enum('a','2')"],
    ],
    lacks: (value) =>
      matches(value, ["number", "float32", "float64"], /nan|inf/i) ||
      matches(value, ["timestamp"], isMariaDb ? /infinity|BC|^[+-]|^\d{5}/ : /infinity|BC|^[+-]|^\d{5}|-00/),
    async open(name, dir) {
      const client = await createConnection({
        uri: serverUrl(server),
        allowPublicKeyRetrieval: true,
        multipleStatements: true,
        rowsAsArray: true,
        typeCast: (field) => field.string("utf8"),
      });
      await client.query(
        `CREATE DATABASE ${name} CHARACTER SET utf8mb4; USE ${name}; SET time_zone = '+00:00', sql_mode = ''`,
      );
      const query = async (sql: string) => (await client.query(sql))[0] as unknown as (string | null)[][];
      const url = serverUrl(server, name);
      const { inputs, output } = sqlEndpoints(url);
      const cdc = (table: string, consume: string) => ({
        mysql_cdc: { url, tables: [table], consume, ...checkpoint(dir, `${server}_${table}_${consume}`) },
      });
      return {
        async create(table, columns) {
          await query(`CREATE TABLE ${table} (id int PRIMARY KEY, ${definitions(columns)})`);
        },
        async insert(table, rows) {
          await query(`BEGIN; ${rows.map((row) => insertStatement(table, row)).join(";")}; COMMIT`);
        },
        async read(table) {
          const definition = (await query(`SHOW CREATE TABLE ${table}`))[0]![1]!;
          const columns = Array.from(definition.matchAll(/^ +`(\w+)` (\S+?(?: unsigned)?)(,?$| .*)/gm), (match) => {
            const type = match[3]!.includes("json_valid") ? "json" : match[2]!;
            const [, kind = "text", expression = "?"] = KINDS.find(([pattern]) => pattern.test(type)) ?? [];
            return { column: match[1]!, type, kind, selected: expression.replace("?", match[1]!) };
          });
          const rows = await query(`SELECT ${columns.map(({ selected }) => selected).join()} FROM ${table}`);
          return contentsOf(
            new Map(columns.map(({ column, type }) => [column, type.replace(/int\(\d\d+\)|int\([2-9]\)/, "int")])),
            rows.map((row) => new Map(columns.map(({ column, kind }, i) => [column, parse(kind, row[i]!)]))),
          );
        },
        inputs: (table) => ({
          ...inputs(table),
          [CHANGE_STREAM]: cdc(table, "capture_new"),
          snapshot: cdc(table, "capture_all"),
        }),
        output,
        async [Symbol.asyncDispose]() {
          await query(`DROP DATABASE ${name}`);
          await client.end();
        },
      };
    },
  };
}

export const mariadb: System = mysqlSystem("mariadb");
export const mysql: System = mysqlSystem("mysql8");
