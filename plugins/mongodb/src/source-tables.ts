import { type ConnectorContext, errors, StoredFormat } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import type { Db, MongoClient } from "mongodb";
import { type Config, collectionOf } from "./config.ts";

const FORMAT = new StoredFormat(1);

type Context = ConnectorContext<Config, MongoClient>;

const CLAIMS = "mqb_source_tables";
const MAX_COLLECTIONS = 1000;
const TABLE_TOKEN = `\${metadata:${CHANGE_METADATA.table}}`;

/** Whether the configuration lets several source tables share a collection. */
export function mergesTables(config: Config): boolean {
  return config.merge_tables || config.id_field?.includes(TABLE_TOKEN) === true;
}

/**
 * Keeps the changes of two source tables out of one collection, where equal keys would overwrite each other. The first table
 * owns the collection. Unless the input has only that table, the owner is also stored, because the next run may see the other
 * table first. A stored owner is replaced if its collection is empty.
 */
export class SourceTables {
  private readonly context: Context;
  private readonly db: Db;
  private readonly isSafe: boolean;
  private readonly owners = new Map<string, string>();

  constructor(context: Context, db: Db) {
    this.context = context;
    this.db = db;
    this.isSafe = mergesTables(context.config) || collectionOf(context.config, context).includes(TABLE_TOKEN);
  }

  needsClaim(collection: string, table: string): boolean {
    return !this.isSafe && this.owners.get(collection) !== table;
  }

  /** @throws A `config` error if another table owns the collection. */
  async claim(collection: string, table: string): Promise<void> {
    if ((await this.context.tables.describeInput()).length !== 1) await this.store(collection, table);
    if (this.owners.size >= MAX_COLLECTIONS) this.owners.clear();
    this.owners.set(collection, table);
  }

  private async store(_id: string, table: string): Promise<void> {
    const claims = this.db.collection<{ _id: string; mqb_format: number; table: string }>(CLAIMS);
    const known = this.owners.get(_id);
    const stored = await claims.findOne({ _id });
    FORMAT.check(`the entry for ${_id} in ${claims.namespace}`, stored?.mqb_format);
    const owner = known ?? stored?.table ?? table;
    const isTaken =
      owner !== table &&
      (known !== undefined || (await this.db.collection(_id).findOne({}, { projection: { _id: 1 } })) !== null);
    await claims.updateOne(
      { _id },
      { $set: { mqb_format: FORMAT.version, table: isTaken ? owner : table } },
      { upsert: true },
    );
    if (!isTaken) return;
    const reason = `the changes of ${owner} and ${table} go to one collection, where equal keys would overwrite each other`;
    const hint = `set collection to ${TABLE_TOKEN}, or set merge_tables: true if their keys are disjoint, as those of partitions are`;
    throw errors.INVALID_CONFIG({ target: this.context.target, reason }, { hint });
  }
}
