import { hash } from "node:crypto";
import { type ConnectorContext, errors, StoredFormat } from "@mqb/sdk";
import type { ChangeEvent } from "@mqb/sdk/tables";
import type { ClientSession, Collection, Db, MongoClient } from "mongodb";
import { exactName } from "./columns.ts";
import type { Config } from "./config.ts";
import { DUPLICATE_KEY, ignore } from "./errors.ts";
import { byId, replaceDocument } from "./operations.ts";
import type { Location, Upsert, Write } from "./record.ts";
import { copyValue, type Fields } from "./to-bson.ts";
import { BsonValue } from "./to-json.ts";

const FORMAT = new StoredFormat(1);

type Context = ConnectorContext<Config, MongoClient>;

export type Move = Upsert & { readonly previous: Location };

const JOURNAL = "mqb_key_changes";
const JOURNAL_TTL_SECONDS = 30 * 86_400;

/** Whether a write moves a document in a way that one bulk write cannot express. */
export function isMove(write: Write): write is Move {
  if (write.type !== "upsert" || !write.previous) return false;
  return write.unchanged.length > 0 || write.previous.collection !== write.collection;
}

/**
 * Moves documents to another `_id` or collection. The fields that an update omits exist only in the old document, and when
 * the update is redelivered, other rows may have taken both keys. They are therefore stored in a journal, by the change's
 * position, before either document is written.
 */
export class Mover {
  private readonly context: Context;
  private readonly db: Db;
  private hasIndex = false;

  constructor(context: Context, db: Db) {
    this.context = context;
    this.db = db;
  }

  async move(write: Move, event: ChangeEvent): Promise<void> {
    const moved = new Map([...write.document, ...(await this.omittedFields(write, event))]);
    const [from, to] = [this.db.collection(write.previous.collection), this.db.collection(write.collection)];
    const insert = (options: { session?: ClientSession }) => to.bulkWrite([replaceDocument(moved)], options);
    try {
      await insert({});
      await from.deleteOne(byId(write.previous.id));
    } catch (error) {
      ignore(DUPLICATE_KEY)(error);
      // A unique index does not admit both documents, and deleting first is safe only in a transaction.
      await this.context.client.withSession((session) =>
        session.withTransaction(async () => {
          await from.deleteOne(byId(write.previous.id), { session });
          await insert({ session });
        }),
      );
    }
  }

  /** Throws a permanent error unless a stored document has the fields that the write omits. */
  async requireDocument({ collection, document, previous, unchanged }: Upsert): Promise<void> {
    for (const location of [{ collection, id: document.get("_id") }, ...(previous ? [previous] : [])])
      if (await this.db.collection(location.collection).findOne(byId(location.id), { projection: { _id: 1 } })) return;

    const reason = `the row starts to match the filter, and its update omits the unchanged value of ${unchanged.join(", ")}`;
    const hint = "set REPLICA IDENTITY FULL on the source table and copy it again from a new position";
    throw errors.REJECTED({ target: this.context.target, reason }, { hint });
  }

  private async omittedFields(write: Move, { table, key, position }: ChangeEvent): Promise<Fields> {
    if (write.unchanged.length === 0) return new Map();
    const current = { collection: write.collection, id: write.document.get("_id") };
    // Without a position, only a document at the new key shows that the change was applied before.
    if (position === undefined) return this.readFields(write.unchanged, [current, write.previous]);
    const journal = this.db.collection<{ _id: string }>(JOURNAL);
    const _id = hash("sha256", JSON.stringify([write.collection, table, key, position]));
    const stored = await findRaw(this.db.collection(JOURNAL), _id);
    FORMAT.check(`an entry of ${journal.namespace}`, stored?.get("mqb_format")?.json("plain"));
    const recorded = stored?.get("fields");
    if (recorded) return copyValue(recorded) as Fields;
    const fields = await this.readFields(write.unchanged, [write.previous, current]);
    if (!this.hasIndex) await journal.createIndex({ created_at: 1 }, { expireAfterSeconds: JOURNAL_TTL_SECONDS });
    this.hasIndex = true;
    const entry = { _id, mqb_format: FORMAT.version, created_at: new Date(this.context.clock.now()), fields };
    if (fields.size > 0) await journal.insertOne(entry);
    return fields;
  }

  /** Reads from the first of the documents that exists. */
  private async readFields(names: readonly string[], locations: readonly Location[]): Promise<Fields> {
    for (const { collection, id } of locations) {
      const members = await findRaw(this.db.collection(collection), id);
      if (!members) continue;
      const stored = [...names, ...names.map(exactName)].filter((name) => members.has(name));
      return new Map(stored.map((name) => [name, copyValue(members.get(name)!)]));
    }

    const reason = `an update changes the key of a document that it lacks, and omits the unchanged value of ${names.join(", ")}`;
    const hint = "copy the existing rows with consume: capture_all, or set REPLICA IDENTITY FULL on the source table";
    throw errors.REJECTED({ target: this.context.target, reason }, { hint });
  }
}

async function findRaw(collection: Collection, id: unknown): Promise<Map<string, BsonValue> | undefined> {
  const raw = await collection.findOne(byId(id), { raw: true });
  return raw ? BsonValue.document(raw).members() : undefined;
}
