import { Binary, Decimal128, MongoClient, UUID } from "mongodb";
import { type Column, type Database, newDatabaseName, type Value } from "../databases/database.ts";
import { typeOf } from "../workload/column-types.ts";
import { serviceUrl } from "./http.ts";
import { printExact, toContents, wrongType } from "./json-documents.ts";

const EXACT = "__exact";

/** A Date and the exact time that was stored next to it. */
class PreciseDate {
  readonly text: string;

  constructor(date: unknown, exact: string) {
    this.text = date instanceof Date && date.getTime() === Date.parse(exact) ? exact : `${date} is not ${exact}`;
  }
}

export async function createMongoDb(): Promise<Database> {
  const [base, name] = [serviceUrl("mongodb"), newDatabaseName()];
  const client = await MongoClient.connect(base.href);
  const db = client.db(name);
  return {
    server: "mongodb",
    name,
    url: `${new URL(`/${name}/t`, base).href}?authSource=admin&format=raw`,
    async read(_schema, _table, columns) {
      const documents = await db
        .collection("t")
        .find({}, { useBigInt64: true, projection: { _id: 0 } })
        .toArray();
      return toContents(columns, documents.map(withExactValues), print);
    },
    drop: async () => void (await db.dropCollection("t")),
    async [Symbol.asyncDispose]() {
      await db.dropDatabase();
      await client.close();
    },
  };
}

function withExactValues(document: object): Map<string, unknown> {
  const fields = new Map<string, unknown>(Object.entries(document));
  for (const [name, exact] of fields) {
    if (!name.endsWith(EXACT)) continue;
    const rounded = name.slice(0, -EXACT.length);
    fields.set(rounded, new PreciseDate(fields.get(rounded), exact as string)).delete(name);
  }
  return fields;
}

/** Prints a value only if it has the BSON type that its column calls for. */
function print(value: unknown, column: Column): Value {
  const only = (isValid: boolean, text = () => `${value}`): string => (isValid ? text() : wrongType(tagNumbers(value)));
  const iso = (): string => (value as Date).toISOString();
  switch (typeOf(column).kind) {
    case "integer":
      if (value instanceof Decimal128) return only(column.type === "bigint unsigned");
      return only(typeof value === (column.type.startsWith("bigint") ? "bigint" : "number"));
    case "decimal":
      return only(value instanceof Decimal128);
    case "float":
      return only(typeof value === "number");
    case "boolean":
      return only(typeof value === (column.type === "boolean" ? "boolean" : "number"), () => `${Number(value)}`);
    case "bytes":
      return value instanceof Binary ? value.value() : only(false);
    case "date":
      return only(value instanceof Date, () => iso().replace("T00:00:00.000Z", ""));
    case "time":
      if (value instanceof PreciseDate) return value.text;
      return /^(?:timestamp|datetime)/.test(column.type)
        ? only(value instanceof Date, iso)
        : only(typeof value === "string");
    case "json":
      return printExact(tagNumbers(value));
    default:
      return only(column.type === "uuid" ? value instanceof UUID : typeof value === "string");
  }
}

function tagNumbers(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, (_, item) => (typeof item === "bigint" ? { "#": `${item}` } : item)));
}
