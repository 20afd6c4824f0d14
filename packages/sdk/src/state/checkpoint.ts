import { describeError, isMap, isMqbError, type StateStore, tryParseJson } from "@mqb/core/plugin";
import type { Checkpoint } from "./checkpoint-types.ts";
import { checkpointErrors, storeErrors } from "../errors.ts";
import { Lease, type LeasedRecord, type LeaseHolder } from "./lease.ts";
import { isCopyPosition, isRouteKey, isRoutePosition, parseCopyKey } from "./position-names.ts";
import { StoredFormat } from "./stored-format.ts";

/** Covers the position, its detail and its lease, unless the source has a format of its own. */
const FORMAT = new StoredFormat(1);

/** String values by key: a state store, or a table in the source's own database. */
export interface CheckpointStorage {
  read(key: string): Promise<string | undefined>;
  write(key: string, value: string): Promise<void>;
  /**
   * Atomically replaces the value if it is `expected`, and returns whether it did. `undefined` stands for an absent key.
   */
  compareAndSet(key: string, expected: string | undefined, value: string | undefined): Promise<boolean>;
  clear(key: string): Promise<void>;
  close(): Promise<void>;
}

export interface CheckpointOptions {
  /** The key in the storage, usually from {@link checkpointKey}. */
  readonly key: string;
  /** Identifies the source, such as `sqlx:orders:id`. A position stored by another source is rejected. */
  readonly source: string;
  /**
   * The server or path of the source, in one spelling and without secrets. A short route stores it with its position, and
   * does not start if it has changed.
   */
  readonly location?: string | undefined;
  /** The version of the value and its detail. Raise it when an older release would misread them. Default: version 1. */
  readonly format?: StoredFormat;
  /**
   * Returns the version that a position with this detail is written as. Use it if only some positions need the newest
   * version, so that an older release can still read the others. Default: that of `format`.
   */
  versionOf?(detail: string | undefined): number;
  /** Called on first use. */
  open(): Promise<CheckpointStorage>;
  /**
   * Validates a position that was read from the storage or entered by a user, and returns its canonical form.
   * @throws An `Error` that says what was expected. It becomes `MQB_CHECKPOINT_INVALID`, which fails the route.
   */
  parse?(value: string): string;
}

export interface StoredCheckpoint extends Checkpoint {
  /**
   * Confirms that the lease, if one was acquired, is still held.
   * @throws `MQB_CHECKPOINT_LEASE_LOST`.
   */
  renew(): Promise<void>;
}

/** Returns mq-bridge's key for a cursor: the source name with other characters than `[A-Za-z0-9_]` replaced, and the id. */
export function checkpointKey(sourceName: string, cursorId: string): string {
  // A route whose source was edited must find its old position in order to reject it.
  if (isRoutePosition(cursorId)) return cursorId;
  return `${sourceName.replace(/[^A-Za-z0-9_]/g, "_")}:${cursorId}`;
}

/** Adapts a state store, which it closes. */
export function stateStorage(store: StateStore): CheckpointStorage {
  /** The last entry read or written, which saves a read before each write. */
  let last: { key: string; text: string | undefined; version: string | null } | undefined;
  const load = async (key: string): Promise<NonNullable<typeof last>> => {
    const [entry] = await store.getMany([key]);
    last = { key, text: entry && Buffer.from(entry.value).toString("utf8"), version: entry?.version ?? null };
    return last;
  };
  return {
    read: async (key) => (await load(key)).text,
    async compareAndSet(key, expected, value) {
      // Stores have no conditional delete, so read first to make the window for a race as short as possible.
      const current = value !== undefined && last?.key === key && last.text === expected ? last : await load(key);
      if (current.text !== expected) return false;
      last = undefined;
      if (value === undefined) {
        await store.deleteMany([key]);
        return true;
      }
      const [result] = await store.putMany([{ key, value: Buffer.from(value), expectedVersion: current.version }]);
      if (result?.type !== "written") return false;
      last = { key, text: value, version: result.version };
      return true;
    },
    async write(key, value) {
      await store.putMany([{ key, value: Buffer.from(value) }]);
    },
    clear: (key) => store.deleteMany([key]),
    close: () => store.close(),
  };
}

/**
 * Creates a checkpoint in mq-bridge's format: `{"mqb_checkpoint":1,"source":…,"value":…,"updated_at_ms":…}`. A bare
 * value written by an older version is also read. While a route holds the checkpoint, the record also has a `lease`.
 */
export function storedCheckpoint(options: CheckpointOptions, now: () => number): StoredCheckpoint {
  const { key, source, format = FORMAT } = options;
  const isOfRoute = isRouteKey(key);
  const location = isOfRoute ? options.location : undefined;
  const copy = parseCopyKey(key);
  const versionOf = (detail?: string): number => options.versionOf?.(detail) ?? format.version;
  let isCopyRecorded = false;
  const parse = (value: string): string => {
    try {
      return options.parse?.(value) ?? value;
    } catch (error) {
      throw isMqbError(error) ? error : checkpointErrors.INVALID({ id: key, reason: describeError(error) });
    }
  };
  let opening: Promise<CheckpointStorage> | undefined;
  let lease: Lease | undefined;
  let isDryRun = false;
  const storage = (): Promise<CheckpointStorage> => (opening ??= options.open());
  const decode = (text: string | undefined): Partial<Envelope> => {
    if (text === undefined) return {};
    checkCheckpointFormat(text, key, options);
    const envelope = parseEnvelope(text, key) ?? { source, value: text };
    // A route checks in `acquire`, so that its position can still be shown and confirmed.
    if (envelope.source !== source && !isOfRoute)
      throw checkpointErrors.WRONG_SOURCE({ id: key, stored: envelope.source, source });
    return envelope;
  };
  const record: LeasedRecord = {
    key,
    read: async () => await (await storage()).read(key),
    compareAndSet: async (expected, value) => await (await storage()).compareAndSet(key, expected, value),
    holderOf: (text) => decode(text).lease,
    withHolder(text, holder) {
      const { mqb_checkpoint: version = FORMAT.version, value, detail, updated_at_ms } = decode(text);
      if (value === undefined && holder === undefined) return undefined;
      return JSON.stringify({
        // Keep the version of a stored position, which a lease does not change.
        mqb_checkpoint: value === undefined ? versionOf() : version,
        source,
        location,
        value,
        detail,
        updated_at_ms: updated_at_ms ?? now(),
        lease: holder,
      });
    },
  };
  return {
    source,
    async read() {
      const { value, detail, updated_at_ms: updatedAt } = decode(await record.read());
      if (value === undefined) return undefined;
      return {
        value: parse(value),
        ...(typeof detail === "string" && { detail }),
        ...(typeof updatedAt === "number" && { updatedAt }),
      };
    },
    async write(value, detail) {
      if (isDryRun) return;
      const text = JSON.stringify({
        mqb_checkpoint: versionOf(detail),
        source,
        location,
        value: parse(value),
        detail,
        updated_at_ms: now(),
      });
      if (copy && !isCopyRecorded) {
        const pointer = { mqb_checkpoint: FORMAT.version, source, value: key, updated_at_ms: now() };
        await (await storage()).write(jobKey(copy.job), JSON.stringify(pointer));
        isCopyRecorded = true;
      }
      await (lease ? lease.write(text) : (await storage()).write(key, text));
    },
    async clear() {
      await (await storage()).clear(key);
      if (copy) await (await storage()).clear(jobKey(copy.job));
      isCopyRecorded = false;
    },
    async acquire(context) {
      if (isOfRoute) rejectOtherSource(decode(await record.read()), options, context.route);
      if (copy && decode(await record.read()).value === undefined)
        await rejectOtherHost(await storage(), copy.job, format);

      // A dry run in the process of the running route would otherwise take its lease.
      isDryRun = context.readOnly === true;
      if (!isDryRun) lease = await Lease.acquire(record, context);
    },
    async renew() {
      await lease?.renew();
    },
    async close() {
      // A lease that cannot be released expires.
      await lease?.release().catch(() => {});
      await (await opening?.catch(() => undefined))?.close();
    },
  };
}

/** A position in one table says nothing about another, so continuing from it would skip rows. */
function rejectOtherSource(stored: Partial<Envelope>, current: CheckpointOptions, route: string): void {
  const describe = ({ source = "", location }: Partial<Envelope>): string =>
    location === undefined ? source : `${source} at ${location}`;

  if (stored.value !== undefined && describe(stored) !== describe(current))
    throw checkpointErrors.SOURCE_CHANGED({ route, stored: describe(stored), source: describe(current) });
}

/** Stores cannot list their keys, so this entry holds the key of the job's latest position, whatever its hosts were. */
function jobKey(job: string): string {
  return `job:${job}`;
}

/** Only the user knows whether two host names are one server, and either guess would repeat or skip messages. */
async function rejectOtherHost(storage: CheckpointStorage, job: string, format: StoredFormat): Promise<void> {
  const valueAt = async (key: string) => {
    const text = await storage.read(key);
    if (text === undefined) return undefined;
    checkCheckpointFormat(text, key, { format });
    return parseEnvelope(text, key)?.value;
  };

  const otherKey = await valueAt(jobKey(job));
  if (otherKey === undefined || (await valueAt(otherKey)) === undefined) return;

  const id = parseCopyKey(otherKey)?.name ?? otherKey;
  throw checkpointErrors.OTHER_HOST({ option: id.startsWith("mqb_") ? "slot_name" : "cursor_id", id });
}

interface Envelope {
  readonly mqb_checkpoint?: unknown;
  readonly source: string;
  readonly location?: string | undefined;
  /** Absent until the holder of the lease has stored a position. */
  readonly value?: string;
  readonly detail?: unknown;
  readonly updated_at_ms?: unknown;
  readonly lease?: LeaseHolder;
}

/** @throws One of `storeErrors` if the record of a checkpoint has lost its header, or was written by a newer release. */
export function checkCheckpointFormat(
  text: string,
  key: string,
  { source, format = FORMAT }: Partial<Pick<CheckpointOptions, "source" | "format">>,
): void {
  const store = `the checkpoint "${key}"`;
  // Only mq-bridge has stored bare values, and never under a name that mqb derives.
  const needsEnvelope = isRouteKey(key) || isCopyPosition(key);
  if (text === "" || (needsEnvelope && !text.startsWith("{"))) throw storeErrors.HEADER_LOST({ store });

  const record = tryParseJson(text);
  if (!isMap(record)) return;

  // Check only this source's position, because each kind of source has its own versions. Otherwise a route that was changed
  // from a file to a table would report a newer release, and `mqb checkpoint reset` would refuse too.
  const isOfOtherSource = source !== undefined && typeof record["source"] === "string" && record["source"] !== source;
  if (!isOfOtherSource) format.check(store, record["mqb_checkpoint"]);
}

/** Returns `undefined` for a bare value, which may itself be JSON, as a MongoDB resume token is. */
function parseEnvelope(text: string, id: string): Envelope | undefined {
  if (!text.startsWith("{")) return undefined;
  let parsed: Partial<Envelope>;
  try {
    parsed = JSON.parse(text) as typeof parsed;
  } catch (cause) {
    throw checkpointErrors.INVALID({ id, reason: "it is not valid JSON" }, { cause });
  }
  const { mqb_checkpoint: version, source, value } = parsed;
  if (version === undefined) return undefined;
  if (typeof source === "string" && (typeof value === "string" || parsed.lease)) return { ...parsed, source };
  throw checkpointErrors.INVALID({ id, reason: "its format is not supported" });
}

/** A cursor position with its type, stored as `int:5`, `uint:18446744073709551615` or `str:abc`. */
export interface TypedPosition {
  readonly type: "int" | "uint" | "str";
  readonly value: string;
}

/**
 * Parses a typed position.
 * @param id The checkpoint's key, for the error message.
 * @throws A `config` error if the text is not a position.
 */
export function parseTypedPosition(text: string, id: string): TypedPosition {
  const [, type, value = ""] = /^(int|uint|str):(.*)$/s.exec(text) ?? [];
  if (type === "str") return { type, value };
  if ((type === "int" || type === "uint") && /^-?\d{1,78}$/.test(value))
    return { type, value: BigInt(value).toString() };
  const excerpt = text.length > 40 ? `${text.slice(0, 40)}…` : text;
  throw checkpointErrors.INVALID({ id, reason: `"${excerpt}" is not a position such as int:5 or str:abc` });
}
