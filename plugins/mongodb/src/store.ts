import { isUtf8 } from "node:buffer";
import { randomInt } from "node:crypto";
import { withLogin } from "@mqb/net/unstable";
import {
  asBuffer,
  classifyError,
  type Clock,
  describeError,
  errors,
  once,
  type StateEntry,
  type StateStore,
  type StateWrite,
  type StoreDefinition,
  type StoreOptions,
  withTimeout,
  type WriteResult,
} from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";
import { cursorTable } from "@mqb/sdk/unstable";
import type { Binary, Collection, Document } from "mongodb";
import { type ConnectOptions, connect } from "./client.ts";
import { writeUnordered } from "./collection.ts";
import { classify, codeOf, DUPLICATE_KEY, IMMUTABLE_FIELD, ignore, permissionDenied, UNAUTHORIZED } from "./errors.ts";
import { collectionProblem, parseUrl } from "./url.ts";

type Purpose = StoreOptions["purpose"] | undefined;

/** The fields of mq-bridge's checkpoint, aggregate and deduplication documents. */
interface StateDocument {
  readonly _id: string;
  /** The version. Documents without one have version 0. */
  readonly v?: number | bigint;
  readonly expireAt?: Date;
  readonly last_value?: string | Binary;
  readonly state?: string | Binary;
  readonly response?: string | Binary;
}

const KEYS_PER_COMMAND = 5000;
const COMMAND_TIMEOUT_MS = 60_000;
const MAX_DATE = 8.64e15;
const INDEX_CONFLICT = 85;
const CHECKPOINT_HINT =
  "let the user read and write that collection, or keep the position elsewhere, as with checkpoint_store: file:///path/to/cursors.json";
/** The value with which the deduplication middleware marks a key that is in flight. */
const CLAIMED = "claimed";

export const store: StoreDefinition = {
  description: "Documents in MongoDB that several processes can share: mongodb://host/database[/collection]",
  durable: true,
  readOnly: true,
  async open(text, { baseDir, clock, readOnly }, options) {
    const { client, db, name, target } = await connectStore(text, { baseDir, clock }, options);
    try {
      const collection = db.collection(name);
      const opened = new MongoStore(collection, options?.purpose, clock, () => client.close());
      if (readOnly) return opened;
      // Expiry is checked on read. The index only frees the space.
      if (options?.purpose === "aggregate") await db.createCollection(name).catch(ignore(48, UNAUTHORIZED));
      else if (options?.purpose !== "checkpoint")
        await collection.createIndex({ expireAt: 1 }, { expireAfterSeconds: 0 }).catch(ignore(INDEX_CONFLICT));
      return opened;
    } catch (error) {
      await client.close();
      throw classifyError(error, target, classify);
    }
  },
  commands: {
    namesTableAfterRoute: (text) => parseUrl(text).collection === undefined,
    async probe(text, context) {
      try {
        const { client, db, name, target } = await connectStore(text, context, undefined);
        try {
          await db.listCollections({ name }, { nameOnly: true, authorizedCollections: true }).toArray();
        } finally {
          await client.close();
        }
        return [{ check: "reachable", ok: true, detail: `connected to ${target}` }];
      } catch (error) {
        return [{ check: "reachable", ok: false, detail: describeError(error) }];
      }
    },
  },
};

/** Implements `EndpointCommands.stateStore`: the collection `mqb_state` in the database of an output. */
export function stateStore({ url, database, username, password, tls }: RawConfig): string | undefined {
  // The URL of a store cannot express the TLS settings, and must not connect without them.
  if (typeof url !== "string" || typeof database !== "string" || tls != null) return undefined;
  const { origin, query, database: home = "admin", options } = parseUrl(withLogin(url, username, password));
  // The user is looked up in the database of the path, which changes here.
  const needsSource = home !== database && origin.includes("@") && !options.has("authsource");
  const params = [query.slice(1), needsSource && `authSource=${encodeURIComponent(home)}`].filter(Boolean).join("&");
  return `${origin}/${encodeURIComponent(database)}/mqb_state${params && `?${params}`}`;
}

async function connectStore(
  text: string,
  { baseDir, clock }: Pick<ConnectOptions, "baseDir" | "clock">,
  options: StoreOptions | undefined,
) {
  const url = parseUrl(text);
  const target = `the MongoDB store at ${url.hosts}`;
  const name = url.collection ?? defaultCollection(options);
  const reason = url.database ? collectionProblem(name) : "it names no database";
  if (reason) throw errors.INVALID_URL({ target, reason }, { hint: "use mongodb://host/database[/collection]" });
  try {
    const client = await connect(url, {}, { baseDir, clock, path: "store" });
    return { client, db: client.db(url.database), name, target };
  } catch (error) {
    throw classifyError(error, target, classify, "CONNECT_FAILED");
  }
}

function defaultCollection(options: StoreOptions | undefined): string {
  if (!options) return "mqb_state";
  if (options.purpose === "checkpoint") return cursorTable(options.namespace);
  return `mqb_${options.purpose}_${options.namespace.replace(/[^A-Za-z0-9_]/g, "_")}`;
}

export class MongoStore implements StateStore {
  readonly close: () => Promise<void>;
  private readonly collection: Collection;
  private readonly purpose: Purpose;
  private readonly clock: Clock;
  private closed = false;

  constructor(collection: Collection, purpose: Purpose, clock: Clock, disconnect: () => Promise<void>) {
    this.collection = collection;
    this.purpose = purpose;
    this.clock = clock;
    this.close = once(() => {
      this.closed = true;
      return disconnect();
    });
  }

  getMany(keys: readonly string[]): Promise<(StateEntry | undefined)[]> {
    return this.inChunks(keys, async (chunk) => {
      const filter: Document = { _id: { $in: chunk } };
      const options = { readPreference: "primary", useBigInt64: true, batchSize: chunk.length + 1 } as const;
      const found = await this.collection.find<StateDocument>(filter, options).toArray();
      const now = this.clock.now();
      const live = found.filter(({ expireAt }) => !expireAt || expireAt.getTime() > now);
      const entries = new Map(live.map((document) => [document._id, this.decode(document)]));
      return chunk.map((key) => entries.get(key));
    });
  }

  putMany(writes: readonly StateWrite[]): Promise<WriteResult[]> {
    return this.inChunks(writes, async (chunk) => {
      // A bulk write is unordered, so the nth write of a key goes into the nth round.
      const rounds: number[][] = [];
      const counts = new Map<string, number>();
      for (const [i, { key }] of chunk.entries()) {
        const round = counts.get(key) ?? 0;
        counts.set(key, round + 1);
        (rounds[round] ??= []).push(i);
      }
      const results: WriteResult[] = [];
      for (const round of rounds) {
        const written = await this.putDistinct(round.map((i) => chunk[i]!));
        for (const [n, i] of round.entries()) results[i] = written[n]!;
      }
      return results;
    });
  }

  async deleteMany(keys: readonly string[]): Promise<void> {
    await this.inChunks(keys, async (chunk) => [await this.collection.deleteMany({ _id: { $in: chunk } } as Document)]);
  }

  /**
   * A bulk write reports errors by position, but matches only as a total. A write whose condition fails therefore tries
   * to change `_id`, which the server rejects.
   */
  private async putDistinct(writes: readonly StateWrite[]): Promise<WriteResult[]> {
    const isExpired = { $lte: [{ $ifNull: ["$expireAt", new Date(MAX_DATE)] }, new Date(this.clock.now())] };
    const isAbsent = { $or: [{ $eq: [{ $size: { $objectToArray: "$$ROOT" } }, 1] }, isExpired] };
    const current = { $cond: [isAbsent, null, { $toString: { $ifNull: ["$v", 0] } }] };
    // A random first version keeps a key that is created again from repeating its old versions.
    const versions = writes.map(({ expectedVersion: expected }) =>
      expected && /^\d{1,18}$/.test(expected) ? BigInt(expected) + 1n : BigInt(randomInt(1, 2 ** 48)),
    );
    const operations = writes.map((write, i) => {
      const replacement = { $literal: this.encode(write, versions[i]!) };
      const isExpected = write.expectedVersion === undefined || { $eq: [current, { $literal: write.expectedVersion }] };
      const update = [{ $replaceWith: { $cond: [isExpected, replacement, { _id: null }] } }];
      return { updateOne: { filter: { _id: write.key } as Document, update, upsert: true } };
    });
    const failures = await writeUnordered(this.collection, operations);
    for (const [i, error] of failures) {
      const isConflict = codeOf(error) === IMMUTABLE_FIELD || codeOf(error) === DUPLICATE_KEY;
      if (!isConflict || writes[i]!.expectedVersion === undefined) throw error;
    }
    const conflicts = [...failures.keys()];
    const entries = await this.getMany(conflicts.map((i) => writes[i]!.key));
    const results = versions.map((version): WriteResult => ({ type: "written", version: String(version) }));
    for (const [n, i] of conflicts.entries())
      results[i] = { type: "conflict", ...(entries[n] && { current: entries[n] }) };
    return results;
  }

  private encode({ key, value, expiresAt }: StateWrite, version: bigint): Document {
    const stored = isUtf8(value) ? asBuffer(value).toString() : value;
    const document: Document = { _id: key, v: version };
    if (expiresAt !== undefined && expiresAt < MAX_DATE) document["expireAt"] = new Date(Math.ceil(expiresAt));
    if (this.purpose === "checkpoint") return { ...document, last_value: stored };
    if (this.purpose !== "dedup") return { ...document, state: stored };
    if (stored === CLAIMED) return { ...document, state: "pending" };
    return { ...document, state: "processed", ...(value.length > 0 && { response: stored }) };
  }

  private decode({ _id, v, expireAt, last_value, state, response }: StateDocument): StateEntry {
    const dedup = state === "pending" ? CLAIMED : response;
    const stored = (this.purpose === "dedup" ? dedup : (last_value ?? state)) ?? "";
    const value = typeof stored === "string" ? Buffer.from(stored) : Buffer.from(stored.value?.() ?? []);
    return { key: _id, value, version: String(v ?? 0), ...(expireAt && { expiresAt: expireAt.getTime() }) };
  }

  private async inChunks<T, R>(items: readonly T[], command: (chunk: T[]) => Promise<R[]>): Promise<R[]> {
    const target = `the MongoDB store "${this.collection.namespace}"`;
    if (this.closed) throw errors.CLOSED({ target });
    const results: R[] = [];
    const timeout = () => errors.TIMEOUT({ target, reason: `no response for ${COMMAND_TIMEOUT_MS} ms` });
    try {
      for (let i = 0; i < items.length; i += KEYS_PER_COMMAND)
        results.push(
          ...(await withTimeout(
            this.clock,
            COMMAND_TIMEOUT_MS,
            command(items.slice(i, i + KEYS_PER_COMMAND)),
            timeout,
          )),
        );
    } catch (error) {
      if (this.purpose === "checkpoint" && codeOf(error) === UNAUTHORIZED)
        throw permissionDenied(error, target, CHECKPOINT_HINT);
      throw classifyError(error, target, classify);
    }
    return results;
  }
}
