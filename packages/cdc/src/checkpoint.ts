import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import {
  type CheckpointContext,
  type Consumer,
  describeError,
  type EndpointStatus,
  type Logger,
  logStart,
  Mutex,
  type OpenContext,
  orAborted,
  type StateStore,
  sessionKey,
  stateStorage,
  storedCheckpoint,
  storeScheme,
} from "@mqb/sdk";
import { checkCheckpointFormat, checkpointErrors, checkpointHolder, type StoredCheckpoint } from "@mqb/sdk/unstable";

/** The position that this route last read or wrote. */
const KNOWN_POSITION = sessionKey<string | undefined>("stored position");

/** The checkpoint format of mq-bridge. */
interface Envelope {
  readonly mqb_checkpoint: 1;
  readonly source: string;
  readonly value: string;
  readonly updated_at_ms: number;
  readonly lease?: unknown;
}

export interface ChangeCheckpointSetup {
  /** See `CheckpointOptions.location`. */
  readonly location?: string;
  /** Names the position in the log. Default: the checkpoint and its id. */
  readonly holder?: string;
  /** The `checkpoint_store` option: a URL or a path. */
  readonly store: string;
  readonly key: string;
  /** Identifies the owner, so that another source cannot use the position. */
  readonly source: string;
  /** Names the checkpoint in errors. */
  readonly id: string;
  /** The key under which mq-bridge stores the phase of `capture_all`, which it runs as a `sequence`. */
  readonly phaseKey?: string | undefined;
}

export interface StoredPosition {
  readonly text: string;
  /** Unix milliseconds, or 0 if unknown. */
  readonly updatedAt: number;
  /** The server that the position belongs to; `undefined` if another program wrote it. */
  readonly server: string | undefined;
}

/**
 * `backfill` is the progress of `capture_all`, `tables` the state of a mirror, `history` what a mirror remembers of
 * earlier events, `reader` the leader's server process, and `columns` the tables that have the columns which steps hide.
 */
const DOCUMENTS = ["incarnation", "backfill", "tables", "history", "reader", "columns"] as const;
type FieldChecks = NonNullable<OpenContext["fieldChecks"]>;
type Document = (typeof DOCUMENTS)[number];
type Context = Pick<CheckpointContext, "baseDir" | "clock" | "openStore">;

/**
 * The log position of a change source and its related documents, in a state store. The position's record holds the
 * lease, which also fences the documents.
 */
export class ChangeCheckpoint {
  private readonly store: StateStore;
  private readonly setup: ChangeCheckpointSetup;
  private readonly context: Context;
  private readonly leaseLost = new AbortController();
  private readonly position: StoredCheckpoint;
  private session: OpenContext["session"] | undefined;
  private writtenServer: string | undefined;
  /** The versions of the documents that this instance has written, by key. They save reading a large one. */
  private readonly versions = new Map<string, string>();
  /** Why the last write and the last renewal of the lease failed, if they did. */
  private writeError: unknown;
  private renewalError: unknown;

  private constructor(store: StateStore, setup: ChangeCheckpointSetup, context: Context) {
    this.store = store;
    this.setup = setup;
    this.context = context;
    const open = async () => ({ ...stateStorage(store), close: async () => {} });
    this.position = storedCheckpoint({ key: setup.key, source: setup.source, location: setup.location, open }, () =>
      context.clock.now(),
    );
  }

  static async open(setup: ChangeCheckpointSetup, context: Context): Promise<ChangeCheckpoint> {
    const url = storeScheme(setup.store) ? setup.store : pathToFileURL(resolve(context.baseDir, setup.store)).href;
    return new ChangeCheckpoint(await context.openStore(url), setup, context);
  }

  /**
   * Waits as a standby while another process reads the source, and then holds a lease until `close`.
   * @param onMoved Called if another process has moved the position since this route last had it.
   */
  async acquire(context: OpenContext, onMoved: () => void): Promise<void> {
    await this.checkFormats();
    // Reports an invalid record with the connector's error.
    await this.read("");
    await this.position.acquire!({
      ...context,
      onLost: (error) => {
        this.leaseLost.abort(error);
        context.acks.ownership?.lose();
      },
      onRenewal: (error) => {
        this.renewalError = error;
      },
    });
    const { session } = context;
    const stored = (await this.read(""))?.value;
    if (stored !== undefined && session.has(KNOWN_POSITION) && session.get(KNOWN_POSITION) !== stored) onMoved();
    session.set(KNOWN_POSITION, stored);
    logStart(
      context,
      this.setup.holder ?? checkpointHolder(this.setup.id),
      stored && `after ${stored}`,
      "the current state of the database",
    );
    this.session = session;
  }

  /** Makes the consumer fail when another process takes the lease, and unhealthy while the store rejects writes. */
  guard(consumer: Consumer): void {
    const receive = consumer.receive.bind(consumer);
    const { signal: lost } = this.leaseLost;
    consumer.receive = (max, signal) =>
      lost.aborted ? Promise.reject(lost.reason) : orAborted(receive(max, signal), lost);

    const status = consumer.status?.bind(consumer);
    if (status) consumer.status = () => this.withProblem(status());
  }

  private withProblem(status: EndpointStatus): EndpointStatus {
    const cause = this.writeError ?? this.renewalError;
    if (cause === undefined || !status.healthy) return status;
    const error = checkpointErrors.NOT_STORED({ id: this.setup.id }, { cause });
    return { ...status, healthy: false, error: describeError(error) };
  }

  private async trackWrite(write: Promise<void>): Promise<void> {
    try {
      await write;
      this.writeError = undefined;
    } catch (error) {
      this.writeError = error;
      throw error;
    }
  }

  /** @param parse Returns `undefined` for an invalid position. */
  async readPosition<T>(parse: (text: string) => T | undefined): Promise<(StoredPosition & { value: T }) | undefined> {
    const found = await this.read("");
    if (!found) return undefined;
    const value = parse(found.value);
    if (value === undefined) throw this.invalid(`"${found.value}" is not a log position`);
    return { value, text: found.value, updatedAt: found.updated_at_ms, server: (await this.read(":server"))?.value };
  }

  async writePosition(text: string, server: string): Promise<void> {
    // In the other order, a crash in between would attribute the old position to the new server.
    await this.trackWrite(this.position.write(text));
    this.session?.set(KNOWN_POSITION, text);
    if (this.writtenServer !== server) await this.trackWrite(this.write(":server", server));
    this.writtenServer = server;
  }

  async readDocument<T>(name: Document): Promise<T | undefined> {
    const found = await this.read(`:${name}`);
    return found && this.parse<T>(found.value);
  }

  /** Whether mq-bridge has reached its last phase, the stream. It stores the index and the phases, as in `1 sqlx,postgres_cdc`. */
  async hasFinishedPhases(): Promise<boolean> {
    const { phaseKey } = this.setup;
    const [entry] = phaseKey === undefined ? [] : await this.store.getMany([phaseKey]);
    if (!entry) return false;

    const [index, phases = ""] = Buffer.from(entry.value).toString("utf8").split(" ");
    return index === String(phases.split(",").length - 1);
  }

  writeDocument(name: Document, value: unknown): Promise<void> {
    return this.trackWrite(this.write(`:${name}`, JSON.stringify(value)));
  }

  /** Implements `FieldChecks.store`. */
  columnStore(): NonNullable<FieldChecks["store"]> {
    const readAll = () => this.readDocument<Record<string, readonly string[]>>("columns");
    const writes = new Mutex();
    return {
      read: async (key) => (await readAll())?.[key],
      write: (key, columns) =>
        writes.run(async () => this.writeDocument("columns", { ...(await readAll()), [key]: columns })),
    };
  }

  /** Returns a random name that lasts until the position is reset, after which the log may repeat positions. */
  async incarnation(): Promise<string> {
    const stored = await this.readDocument<string>("incarnation");
    const incarnation = stored ?? randomUUID();
    if (stored === undefined) await this.writeDocument("incarnation", incarnation);
    return incarnation;
  }

  /** Call it before the position moves back, or to another log. */
  endIncarnation(): Promise<void> {
    return this.store.deleteMany([`${this.setup.key}:incarnation`]);
  }

  /** @throws If another process has taken the lease. */
  async renewLease(): Promise<void> {
    await this.position.renew();
  }

  /** A mirror keeps the names of its tables, so that the next copy replaces their rows. */
  async clear(): Promise<void> {
    await this.checkFormats();
    const mirrored = await this.readDocument<object>("tables").catch(() => undefined);
    if (mirrored) await this.writeDocument("tables", { ...mirrored, server: "" });
    if (this.setup.phaseKey !== undefined) await this.store.deleteMany([this.setup.phaseKey]);
    await this.position.clear();
    await this.store.deleteMany(
      [":server", ":incarnation", ":backfill", ":history", ":reader", ":columns", ...(mirrored ? [] : [":tables"])].map(
        (suffix) => this.setup.key + suffix,
      ),
    );
    this.writtenServer = undefined;
  }

  async close(): Promise<void> {
    await this.position.close!();
    await this.store.close();
  }

  /** The documents are otherwise read only after the lease has been written. */
  private async checkFormats(): Promise<void> {
    const { key } = this.setup;
    const keys = [key, ...["server", ...DOCUMENTS].map((name) => `${key}:${name}`)];
    for (const entry of await this.store.getMany(keys)) {
      if (entry) checkCheckpointFormat(Buffer.from(entry.value).toString("utf8"), entry.key, this.setup);
    }
  }

  private async read(suffix: string): Promise<Pick<Envelope, "value" | "updated_at_ms"> | undefined> {
    const [entry] = await this.store.getMany([this.setup.key + suffix]);
    if (!entry) return undefined;
    const text = Buffer.from(entry.value).toString("utf8");
    checkCheckpointFormat(text, entry.key, this.setup);
    // Older versions of mq-bridge store the bare position.
    if (!text.startsWith("{")) return { value: text, updated_at_ms: 0 };
    const { mqb_checkpoint: version, source, value, updated_at_ms: at, lease } = this.parse<Partial<Envelope>>(text);
    if (version === undefined || typeof source !== "string" || (typeof value !== "string" && !lease))
      throw this.invalid("it is not an mqb checkpoint");
    if (source !== this.setup.source) throw this.invalid(`it belongs to ${source}, not to ${this.setup.source}`);
    if (value === undefined) return undefined;
    return { value, updated_at_ms: typeof at === "number" ? at : 0 };
  }

  private invalid(reason: string, options?: ErrorOptions): Error {
    return checkpointErrors.INVALID({ id: this.setup.id, reason }, options);
  }

  private parse<T>(json: string): T {
    try {
      return JSON.parse(json) as T;
    } catch (cause) {
      throw this.invalid("it is not valid JSON", { cause });
    }
  }

  /** The version is known while the lease is still held, so the write cannot replace a value of a later leader. */
  private async write(suffix: string, value: string): Promise<void> {
    const key = this.setup.key + suffix;
    const { source } = this.setup;
    const envelope: Envelope = { mqb_checkpoint: 1, source, value, updated_at_ms: this.context.clock.now() };
    const record = { key, value: Buffer.from(JSON.stringify(envelope)) };
    for (;;) {
      const version = this.versions.get(key) ?? (await this.store.getMany([key]))[0]?.version;
      this.versions.delete(key);
      await this.position.renew();
      const [result] = await this.store.putMany([{ ...record, expectedVersion: version ?? null }]);
      if (result?.type === "written") return void this.versions.set(key, result.version);
    }
  }
}

/** Converts a stored position to the result of `Checkpoint.read`. */
export function checkpointValue(value: string, { updatedAt }: StoredPosition): { value: string; updatedAt?: number } {
  return updatedAt > 0 ? { value, updatedAt } : { value };
}

/** Serializes writes, and coalesces the values that arrive during a write. */
export class LatestWriter<T> {
  /** The last write failed, and no other has started. */
  hasFailed = false;
  private readonly write: (value: T) => Promise<void>;
  private readonly log: Logger;
  private readonly description: string;
  private pending: { readonly value: T; readonly done: Promise<void> } | undefined;
  private running: Promise<void> = Promise.resolve();

  constructor(write: (value: T) => Promise<void>, log: Logger, description: string) {
    this.write = write;
    this.log = log;
    this.description = description;
  }

  /** Resolves when this value or a later one is written. It never rejects: a failure causes redelivery, not loss. */
  save(value: T): Promise<void> {
    if (this.pending) {
      this.pending = { value, done: this.pending.done };
      return this.pending.done;
    }
    const done = this.running.then(async () => {
      const latest = this.pending!.value;
      this.pending = undefined;
      this.hasFailed = false;
      try {
        await this.write(latest);
      } catch (error) {
        this.hasFailed = true;
        this.log.warn(`${this.description} was not stored, so messages may be redelivered after a restart`, { error });
      }
    });
    this.pending = { value, done };
    this.running = done;
    return done;
  }

  /** Resolves when no write is pending. */
  settled(): Promise<void> {
    return this.running;
  }
}
