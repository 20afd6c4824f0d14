import { Binary, BSON, type Document, MongoClient } from "mongodb";
import { CHANGE_STREAM, checkpoint, contentsOf, type System, serverUrl } from "../system.ts";
import { parse, type Value } from "../value.ts";

/** Returns the BSON type and the value. */
function read(stored: unknown): [type: string, value: Value] {
  if (stored === null) return ["", null];
  if (typeof stored === "string") return ["String", parse("string", stored)];
  if (typeof stored === "boolean") return ["Boolean", parse("boolean", String(stored))];
  if (stored instanceof Date) return ["Date", parse("timestamp", stored.toISOString())];
  if (Array.isArray(stored)) return ["Array", { kind: "array", items: stored.map((item) => read(item)[1]) }];
  if (stored instanceof Binary)
    return stored.sub_type === Binary.SUBTYPE_UUID
      ? ["UUID", parse("uuid", stored.toUUID().toString())]
      : ["Binary", parse("bytes", stored.toString("hex"))];
  const type = (stored as { _bsontype?: string })._bsontype;
  if (type === undefined) return ["Object", { kind: "object", fields: fieldsOf(stored as Document) }];
  if (type === "ObjectId") return [type, parse("uuid", String(stored))];
  return [type, parse(type === "Double" ? "float64" : "number", String(stored))];
}

/** If a BSON type has too few digits for a value, the output keeps the exact one in a second field. */
function fieldsOf(document: Document): Map<string, Value> {
  return new Map(Object.entries(document).map(([name, field]) => [name, read(document[`${name}__exact`] ?? field)[1]]));
}

const wrapped = (key: string, ...values: string[]): string[] => values.map((value) => `{"${key}":"${value}"}`);

export const mongodb: System = {
  name: "MongoDB",
  page: "mongodb.md",
  note: "The input has `json_mode: plain`, and the examples are Extended JSON.",
  values: {
    Boolean: ["true", "false"],
    Int32: wrapped("$numberInt", "2147483647", "10"),
    Long: wrapped("$numberLong", "9007199254740993", "-9223372036854775808"),
    Double: wrapped("$numberDouble", "0.1", "100", "1e300", "NaN"),
    Decimal128: wrapped("$numberDecimal", "1.50", "1234567890123456789012345678.901234"),
    String: ['"é ✓ 🚀"', '""', '" a "', '"007"'],
    Date: wrapped("$date", "2024-01-02T03:04:05.678Z", "1969-12-31T00:00:00Z"),
    ObjectId: wrapped("$oid", "65937d25aa00000000000001"),
    UUID: wrapped("$uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
    Binary: ['{"$binary":{"base64":"AP9cJw==","subType":"00"}}'],
    Array: ["[1,null,-3]", "[]"],
    Object: ['{"a":[1.5,null],"b":"x"}'],
  },
  targets: [],
  lacks: () => false,
  async open(name, dir) {
    const url = serverUrl("mongodb");
    const client = await MongoClient.connect(url, { promoteValues: false });
    const database = client.db(name);
    const input = (collection: string, options: object) => ({
      mongodb: { url, database: name, collection, json_mode: "plain", ...options },
    });
    return {
      // The hand-made tables have the key `id`, and apply changes only if it is unique in the source.
      create: async (table) => void (await database.collection(table).createIndex({ id: 1 }, { unique: true })),
      async insert(table, rows) {
        const documents = rows.map(({ id, column, literal }) => {
          const json = `{"_id":${id},"id":${id},"${column.name}":${literal === "NULL" ? "null" : literal}}`;
          return BSON.EJSON.parse(json, { relaxed: false }) as Document;
        });
        await database.collection(table).insertMany(documents);
      },
      async read(table) {
        const documents = await database.collection(table).find().toArray();
        const types = new Map<string, Set<string>>();
        for (const [field, stored] of documents.flatMap((document) => Object.entries(document)))
          if (stored !== null) types.set(field, (types.get(field) ?? new Set<string>()).add(read(stored)[0]));
        return contentsOf(
          new Map(Array.from(types, ([field, all]) => [field, [...all].sort().join(", ")])),
          documents.map(fieldsOf),
        );
      },
      inputs: (table) => ({
        snapshot: input(table, { consume: "snapshot" }),
        [CHANGE_STREAM]: input(table, { consume: "capture_new", ...checkpoint(dir, `mongodb_${table}`) }),
      }),
      output: (collection) => ({
        mongodb: { url, database: name, collection, format: "raw", default_id: "object_id", typed_values: true },
      }),
      async [Symbol.asyncDispose]() {
        await database.dropDatabase();
        await client.close();
      },
    };
  },
};
