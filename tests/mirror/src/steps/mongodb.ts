/** MongoDB as the source and the target of a run with steps. */
import { BSON, type Document, MongoClient } from "mongodb";
import { newDatabaseName } from "../databases/database.ts";
import { serviceUrl } from "../documents/http.ts";
import type { Source, Target } from "./endpoints.ts";
import type { Plan } from "./plan.ts";
import { type Cell, type Row, TABLE } from "./rows.ts";

async function createDatabase() {
  const [base, name] = [serviceUrl("mongodb"), newDatabaseName()];
  const client = await MongoClient.connect(base.href, { w: "majority" });
  const db = client.db(name);
  return {
    db,
    collection: db.collection<Document & { _id: string | number }>(TABLE),
    uri: `${new URL(`/${name}`, base).href}?collection=${TABLE}&authSource=admin`,
    async drop() {
      await db.dropDatabase();
      await client.close();
    },
  };
}

export async function mongoSource(plan: Plan, record: (text: string) => void): Promise<Source> {
  const { db, collection, uri, drop } = await createDatabase();
  await collection.createIndex({ email: 1 }, { unique: true });
  const byKey = (key: Cell) => ({ _id: key! });

  const source: Source = {
    uri: plan.topology === "table" ? uri : `${uri}&mirror=true`,
    flags: ["--resume"],
    schema: db.databaseName,
    read: () => collection.find<Row>({}).toArray(),
    async insert(row) {
      record(`insert ${JSON.stringify(row)}`);
      await collection.insertOne({ ...row, ...byKey(row["_id"]!) });
    },
    async update(key, changes) {
      if ("_id" in changes) {
        // MongoDB cannot change an id.
        const row = await collection.findOne<Row>(byKey(key));
        await source.delete(key);
        return source.insert({ ...row, ...changes });
      }

      // A null removes its field, unless the target has the user's columns, which would keep their values.
      const entries = Object.entries(changes);
      const removed = entries.filter(([, value]) => value === null && !plan.isPrepared);
      const update = {
        $set: Object.fromEntries(entries.filter((entry) => !removed.includes(entry))),
        $unset: Object.fromEntries(removed.map(([name]) => [name, true as const])),
      };
      record(`update ${key} ${JSON.stringify(update)}`);
      await collection.updateOne(byKey(key), update);
    },
    async delete(key) {
      record(`delete ${key}`);
      await collection.deleteOne(byKey(key));
    },
    async truncate() {
      record("delete all");
      await collection.deleteMany({});
    },
    transaction: (body) => body(),
    [Symbol.asyncDispose]: drop,
  };
  return source;
}

export async function mongoTarget({ fields, isPrepared }: Plan): Promise<Target> {
  const { db, collection, uri, drop } = await createDatabase();
  const email = fields.find(({ origin }) => origin === "email")!.name;
  if (isPrepared) await collection.createIndex({ [email]: 1 }, { unique: true });

  const projection = fields.some(({ name }) => name === "_id") ? {} : { _id: 0 };
  return {
    uri,
    read: () => collection.find<Row>({}, { projection }).toArray(),
    async dump() {
      const stored = [];
      for (const each of await db.collections()) {
        const location = `the collection ${each.collectionName}`;
        for await (const document of each.find())
          stored.push({ location, text: Buffer.from(BSON.serialize(document)).toString("latin1") });
      }
      return stored;
    },
    [Symbol.asyncDispose]: drop,
  };
}
