/** The typed sinks, each with a reader that is independent of mqb. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parquetMetadata, parquetReadObjects, type SchemaElement } from "hyparquet";
import { Decimal128, Double, Int32, Long, MongoClient } from "mongodb";
import { afterAll, onTestFinished } from "vitest";
import {
  clickhouseDatabase,
  type Database,
  mysqlDatabase,
  postgresDatabase,
  sqliteDatabase,
  uniqueName,
} from "../databases.ts";
import { serverUrl } from "../shell.ts";
import type { TypeClass } from "./columns.ts";

export interface Stored {
  readonly types: Readonly<Record<string, TypeClass>>;
  /** The values as text. Null is an empty string. */
  readonly rows: readonly Readonly<Record<string, string>>[];
}

export interface Sink {
  readonly name: string;
  /** It takes JSON as it is. */
  readonly storesDocuments?: boolean;
  /** What it stores for a type that it lacks. */
  readonly substitutes?: Partial<Record<TypeClass, TypeClass>>;
  /** It stores a column as text if that has fractions and needs more than 15 digits. */
  readonly lacksLongNumbers?: boolean;
  readonly stopsAtMisfit?: boolean;
  /** Returns a new target. */
  open(dir: string): { readonly uri: string; read(): Promise<Stored> };
}

const TYPE_NAMES: readonly (readonly [RegExp, TypeClass])[] = [
  [/bool|tinyint/i, "boolean"],
  [/timestamp|datetime/i, "timestamp"],
  [/date/i, "date"],
  [/numeric|decimal|double|float|real/i, "number"],
  [/int/i, "integer"],
];

function classOf(typeName: string): TypeClass {
  return TYPE_NAMES.find(([pattern]) => pattern.test(typeName))?.[1] ?? "text";
}

/**
 * @param catalog Selects the name and type of each column of the table `@`.
 * @param asText Converts the column `@`.
 */
function table(name: string, connect: (dir: string) => Database, catalog: string, asText: string): Sink {
  const open: Sink["open"] = (dir) => {
    const [database, target] = [connect(dir), uniqueName()];
    const read = async (): Promise<Stored> => {
      const columns = (await database.run(catalog.replace("@", target))).map((line) => line.split(","));
      const types = Object.fromEntries(columns.map(([column = "", type = ""]) => [column, classOf(type)]));
      const names = Object.keys(types);
      const values = names.map((column) =>
        types[column] === "boolean"
          ? `CASE WHEN ${column} THEN 'true' WHEN NOT ${column} THEN 'false' ELSE '' END`
          : asText.replaceAll("@", column),
      );

      const lines = await database.run(`SELECT ${values.join()} FROM ${target}`);
      return {
        types,
        rows: lines.map((line) => Object.fromEntries(line.split(",").map((text, i) => [names[i], text]))),
      };
    };
    return { uri: `${database.url}?table=${target}`, read };
  };
  return { name, open };
}

function textOf(value: unknown): string {
  return value instanceof Date ? value.toISOString() : `${(value as string | null) ?? ""}`;
}

function classOfValue(value: unknown): TypeClass {
  if (value instanceof Date) return "timestamp";
  if (typeof value === "boolean") return "boolean";
  return [Int32, Long, Double, Decimal128].some((type) => value instanceof type) ? "number" : "text";
}

/** A field has the type of its first value, which precedes the surprise. */
function fromDocuments(documents: readonly Record<string, unknown>[]): Stored {
  const types: Record<string, TypeClass> = {};
  for (const document of documents.toSorted((a, b) => Number(textOf(a["id"])) - Number(textOf(b["id"])))) {
    for (const [name, value] of Object.entries(document)) if (value !== null) types[name] ??= classOfValue(value);
  }
  const rows = documents.map((row) =>
    Object.fromEntries(Object.entries(row).map(([name, value]) => [name, textOf(value)])),
  );
  return { types, rows };
}

/** Parses JSON without rounding its numbers. */
function parseExactly<T = Record<string, unknown>>(json: string): T {
  const marked = json.replace(/(?<=":)-?\d[\d.eE+-]*/g, '"#$&"');
  return JSON.parse(marked, (_, value) => (String(value).startsWith("#") ? new Decimal128(value.slice(1)) : value));
}

function decimalText(unscaled: unknown, { scale = 0 }: SchemaElement): string {
  const bytes = Buffer.from(unscaled as Uint8Array);
  return `${BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString("hex")}`))}e-${scale}`;
}

async function readParquet(paths: readonly string[]): Promise<Stored> {
  const types: Record<string, TypeClass> = {};
  const documents: Record<string, unknown>[] = [];
  for (const path of paths) {
    const file = new Uint8Array(readFileSync(path)).buffer;
    const metadata = parquetMetadata(file);
    for (const { name, logical_type, converted_type, type } of metadata.schema)
      types[name] ??= classOf(`${logical_type?.type ?? converted_type ?? type}`);

    // Without their annotation, the library returns the bytes of decimals instead of rounding them.
    const decimals = metadata.schema.filter(({ precision }) => precision !== undefined);
    for (const element of decimals) Object.assign(element, { logical_type: undefined, converted_type: undefined });
    for (const element of metadata.schema.filter(({ name }) => name === "_mqb_rescued"))
      Object.assign(element, { logical_type: undefined, converted_type: "UTF8" });

    for (const { _mqb_rescued: rescued, ...row } of await parquetReadObjects({ file, metadata })) {
      for (const element of decimals) row[element.name] &&= decimalText(row[element.name], element);
      documents.push({ ...row, ...parseExactly(rescued ?? "{}") });
    }
  }
  return { ...fromDocuments(documents), types };
}

const INFORMATION_SCHEMA = "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = '@'";
const JSON_SUBSTITUTES = { integer: "number", date: "text", timestamp: "text" } as const;

/** Creates databases that last until the end of the calling test file. Each file needs its own, because files can share this module. */
export async function createSinks(): Promise<readonly Sink[]> {
  const [postgres, mariadb, clickhouse] = await Promise.all([
    postgresDatabase(),
    mysqlDatabase(),
    clickhouseDatabase(),
  ]);
  const mongoClient = await MongoClient.connect(serverUrl("MONGODB"));
  const mongo = mongoClient.db(uniqueName());
  afterAll(async () => {
    await mongo.dropDatabase();
    await mongoClient.close();
  });

  return [
    table("PostgreSQL", () => postgres, INFORMATION_SCHEMA, "@::text"),
    table("MariaDB", () => mariadb, `${INFORMATION_SCHEMA} AND table_schema = DATABASE()`, "CAST(@ AS CHAR)"),
    table(
      "SQLite",
      (dir) => sqliteDatabase(join(dir, "out.db")),
      "SELECT name, type FROM pragma_table_info('@')",
      "iif(typeof(@) = 'integer', CAST(@ AS TEXT), @)",
    ),
    table(
      "ClickHouse",
      () => clickhouse,
      "SELECT name, type FROM system.columns WHERE table = '@'",
      "ifNull(toString(@), '')",
    ),
    {
      name: "a Parquet file",
      open(dir) {
        const path = join(dir, `${uniqueName()}.parquet`);
        return { uri: `${path}?compression=none`, read: () => readParquet([path]) };
      },
    },
    {
      name: "a Parquet folder",
      open(dir) {
        const path = join(dir, uniqueName());
        const names = () =>
          readdirSync(path, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".parquet"));
        return {
          uri: `${path}/?format=parquet&compression=none`,
          read: () =>
            readParquet(
              names()
                .sort()
                .map((name) => join(path, name)),
            ),
        };
      },
    },
    {
      name: "MongoDB",
      storesDocuments: true,
      substitutes: { integer: "number", date: "timestamp" },
      open() {
        const name = uniqueName();
        const url = new URL(serverUrl("MONGODB"));
        url.pathname = mongo.databaseName;
        url.searchParams.set("collection", name);
        const read = async () =>
          fromDocuments(await mongo.collection(name).find({}, { promoteValues: false }).toArray());
        return { uri: url.href, read };
      },
    },
    {
      name: "JSON Lines",
      storesDocuments: true,
      substitutes: JSON_SUBSTITUTES,
      open(dir) {
        const path = join(dir, `${uniqueName()}.jsonl`);
        const lines = () => readFileSync(path, "utf8").trimEnd().split("\n");
        return {
          uri: `${path}?infer_types=true`,
          read: async () => fromDocuments(lines().map((line) => parseExactly(line))),
        };
      },
    },
    {
      name: "Meilisearch",
      storesDocuments: true,
      substitutes: JSON_SUBSTITUTES,
      lacksLongNumbers: true,
      stopsAtMisfit: true,
      open() {
        const [url, name, key] = [serverUrl("MEILISEARCH"), uniqueName(), process.env["MQB_TEST_MEILISEARCH_KEY"]];
        const headers = { authorization: `Bearer ${key}` };
        onTestFinished(async () => void (await fetch(`${url}/indexes/${name}`, { method: "DELETE", headers })));
        const read = async () => {
          const response = await fetch(`${url}/indexes/${name}/documents?limit=20000`, { headers });
          return fromDocuments(parseExactly<{ results: Record<string, unknown>[] }>(await response.text()).results);
        };
        return { uri: `${url.replace("http", "meilisearch")}/${name}?api_key=${key}&primary_key=id`, read };
      },
    },
  ];
}
