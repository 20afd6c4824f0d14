import { hash } from "node:crypto";
import { integer, pick, type Random } from "@mqb/testkit";
import type { Column } from "../databases/database.ts";

/** Determines how values are compared. */
export type Kind = "integer" | "decimal" | "float" | "boolean" | "text" | "bytes" | "date" | "time" | "json";

export interface ColumnType {
  /** The spellings in PostgreSQL's and MySQL's catalogs. A system without the type has none. */
  readonly postgres?: string;
  readonly mysql?: string;
  readonly kind: Kind;
  readonly isKeyType?: boolean;
  /** Returns the text of a value: hexadecimal for bytes. */
  value(random: Random): string;
}

/** Most integers are below this, so that predicates match and keys collide. */
export const SMALL = 24;

const oneOf =
  (...values: string[]) =>
  (random: Random): string =>
    pick(random, values);

const smallOr =
  (...values: string[]) =>
  (random: Random): string =>
    random() < 0.9 ? `${integer(random, 0, SMALL)}` : pick(random, values);

const shortText = oneOf(
  ...["", " ", "a", "A", "a ", "ä", "b", "7", "007", "1.50", "null", "NULL", "true", "\\N", "O'Brien", '"quoted"'],
  ...[
    "back\\slash",
    "tab\tand\r\nline",
    "日本語",
    "🙂 emoji",
    "e\u0301",
    "%_",
    '{"a": 1}',
    "2024-02-29",
    "${HOME}",
    "?",
  ],
);

/** Does not compress, so that PostgreSQL stores it out of line. */
export function large(random: Random): string {
  const seed = random();
  return Array.from({ length: 150 }, (_, i) => hash("sha256", `${seed}:${i}`)).join("");
}

const day = (random: Random): string =>
  `20${integer(random, 10, 37)}-0${integer(random, 1, 9)}-${integer(random, 10, 28)}`;
const time = oneOf("00:00:00", "23:59:59.999999", "12:30:00.5", "02:30:00", "06:07:08.000123");
const anyDay = (random: Random): string =>
  random() < 0.8 ? day(random) : pick(random, ["1000-01-01", "1969-12-31", "2024-02-29", "9999-12-31"]);

const json = oneOf(
  ...["{}", "[]", '{"a": [1, null, {"b": "ü🙂"}]}', '{"big": 9007199254740993}', '{"z": 1.5, "a": "x\\"y\\\\"}'],
  ...['[true, "1"]', '"text"', '"12"', "12", "false"],
);

export const INTEGER: ColumnType = {
  postgres: "integer",
  mysql: "int",
  kind: "integer",
  isKeyType: true,
  value: smallOr("-1", "2147483647", "-2147483648"),
};

export const VARCHAR: ColumnType = {
  postgres: "character varying(40)",
  mysql: "varchar(40)",
  kind: "text",
  isKeyType: true,
  value: shortText,
};

export const TEXT: ColumnType = {
  postgres: "text",
  mysql: "mediumtext",
  kind: "text",
  value: (random) => (random() < 0.4 ? large(random) : shortText(random)),
};

export const ENUM: ColumnType = {
  postgres: "mood",
  mysql: "enum('new','open','it''s done')",
  kind: "text",
  value: oneOf("new", "new", "open", "it's done"),
};

export const COLUMN_TYPES: readonly ColumnType[] = [
  INTEGER,
  VARCHAR,
  TEXT,
  ENUM,
  { postgres: "smallint", mysql: "smallint", kind: "integer", value: smallOr("-32768", "32767") },
  {
    postgres: "bigint",
    mysql: "bigint",
    kind: "integer",
    isKeyType: true,
    value: smallOr("9007199254740993", "9223372036854775807", "-9223372036854775808"),
  },
  { mysql: "bigint unsigned", kind: "integer", isKeyType: true, value: smallOr("18446744073709551615") },
  {
    postgres: "numeric(12,2)",
    mysql: "decimal(12,2)",
    kind: "decimal",
    isKeyType: true,
    value: (random) => `${integer(random, -9, 99)}.${pick(random, ["00", "10", "55"])}`,
  },
  {
    postgres: "numeric(30,6)",
    mysql: "decimal(30,6)",
    kind: "decimal",
    value: oneOf("0", "0.000001", "-1.5", "123456789012345678901234.567891"),
  },
  {
    postgres: "double precision",
    mysql: "double",
    kind: "float",
    value: oneOf("0", "0.1", "-2.5", "1e300", "3", "1e-7"),
  },
  { postgres: "boolean", mysql: "tinyint", kind: "boolean", value: oneOf("0", "1") },
  { postgres: "character varying(300)", mysql: "varchar(300)", kind: "text", value: shortText },
  { mysql: "set('a','b','c')", kind: "text", value: oneOf("", "a", "a,c") },
  {
    postgres: "uuid",
    kind: "text",
    isKeyType: true,
    value: (random) => `0190a6f2-7c3e-7000-8000-0000000000${integer(random, 10, 40)}`,
  },
  {
    postgres: "bytea",
    mysql: "mediumblob",
    kind: "bytes",
    value: (random) => (random() < 0.2 ? large(random) : pick(random, ["", "00", "ff00fe", "5c7830", "616263"])),
  },
  { mysql: "varbinary(16)", kind: "bytes", isKeyType: true, value: oneOf("", "00", "0000", "ff", "61", "41", "6120") },
  { postgres: "date", mysql: "date", kind: "date", isKeyType: true, value: anyDay },
  { postgres: "time without time zone", mysql: "time(6)", kind: "time", value: time },
  {
    postgres: "timestamp without time zone",
    mysql: "datetime(6)",
    kind: "time",
    isKeyType: true,
    value: (random) => `${anyDay(random)} ${time(random)}`,
  },
  {
    postgres: "timestamp with time zone",
    mysql: "timestamp(6)",
    kind: "time",
    value: (random) => `${day(random)} ${time(random)}`,
  },
  { postgres: "jsonb", mysql: "json", kind: "json", value: json },
  { postgres: "json", kind: "json", value: json },
  { postgres: "text[]", kind: "json", value: oneOf("{}", "{a,NULL}", '{"a,b","","NULL"}') },
];

export function typeOf({ type }: Pick<Column, "type">): ColumnType {
  if (type.startsWith("enum(")) return ENUM;
  // MariaDB's JSON is an alias of LONGTEXT, which the workload does not use otherwise.
  const name = type === "longtext" ? "json" : type;
  const found = COLUMN_TYPES.find(({ postgres, mysql }) => name === postgres || name === mysql);
  if (!found) throw new Error(`the workload has no values for the type ${type}`);
  return found;
}
