import { hash } from "node:crypto";
import { checkpointErrors, joinPosition, splitPosition } from "@mqb/sdk/unstable";
import { compareKeys, type ObjectInfo } from "../bucket.ts";

const DIGEST_LENGTH = 16;
/** `since:older:cutoff:after:partial:records:digests`. `cutoff` is empty between passes, and `after` is in hex. */
const DETAIL = /^(\d+):(\d+):(\d*):([\da-f]*):([\da-f]*):(\d+):([\da-f]*)$/;

interface Position {
  /** The greatest key that was read. It is all that mq-bridge stores. */
  readonly lastKey: string;
  /** Objects with an earlier modification time are done. */
  readonly since: number;
  /** The number of those objects, to detect one that appeared too late. */
  readonly older: number;
  /** During a pass: objects that were modified before `cutoff` are done up to the key `after`. */
  readonly cutoff: number | undefined;
  readonly after: string;
  /** The digest of an object of which only the first `records` are done. */
  readonly partial: string;
  readonly records: number;
  /** The concatenated digests of the other objects that are done. */
  readonly digests: string;
}

const START: Position = {
  lastKey: "",
  since: 0,
  older: 0,
  cutoff: undefined,
  after: "",
  partial: "",
  records: 0,
  digests: "",
};

function formatPosition({ lastKey, since, older, cutoff = NaN, after, partial, records, digests }: Position): string {
  const pass = Number.isNaN(cutoff) ? ":" : `${cutoff}:${Buffer.from(after).toString("hex")}`;
  return joinPosition(lastKey, `${since}:${older}:${pass}:${partial}:${records}:${digests}`);
}

function parsePosition(lastKey: string, detail: string): Position {
  const [, since, older, cutoff, after = "", partial = "", records, digests] = DETAIL.exec(detail) ?? [];
  if (digests === undefined) throw checkpointErrors.INVALID({ id: "object_store", reason: "its detail is damaged" });
  return {
    lastKey,
    since: Number(since),
    older: Number(older),
    cutoff: cutoff === "" ? undefined : Number(cutoff),
    after: Buffer.from(after, "hex").toString(),
    partial,
    records: Number(records),
    digests,
  };
}

function digestOf({ key, version }: ObjectInfo): string {
  return hash("sha256", `${key}\0${version}`).slice(0, DIGEST_LENGTH);
}

function laterKey(a: string, b: string): string {
  return compareKeys(a, b) > 0 ? a : b;
}

/**
 * Returns the time from which objects are remembered individually. It follows the store's clock, so it only advances when
 * objects arrive, but a time in the future does not move it.
 */
export function windowStart(objects: readonly ObjectInfo[], now: number, windowMs: number): number {
  const newest = objects.reduce((time, { modifiedMs }) => Math.max(time, modifiedMs), 0);
  return Math.floor(Math.min(newest, now) - windowMs);
}

/**
 * One pass over a listing in key order, and the positions within it.
 *
 * `cutoff` is fixed when a pass begins, and a resumed pass keeps it. An object from before the cutoff is remembered by the
 * key that the pass has reached, and a later one by the digest of its key and version. When the pass ends, the cutoff becomes
 * `since`. So a position grows only with the objects in the window, however many a pass reads.
 */
export class Pass<Item extends ObjectInfo> {
  /** The objects to read. Call `complete` for each, in this order. */
  readonly pending: Item[] = [];
  /** The number of objects that appeared with a time before the window, at least. They are not read. */
  readonly missed: number;
  /** Whether the position changes even if nothing is pending. */
  readonly isDirty: boolean;
  private state: Position & { readonly cutoff: number };
  /** The digests that outlive this pass. `state.digests` also has those that leave the window. */
  private recent = "";
  private readonly olderAtEnd: number;
  private completed = 0;

  /**
   * @param position A key without a detail, as from mq-bridge or `mqb checkpoint set`, covers all listed objects up to it.
   * @param start From `windowStart`.
   */
  constructor(position: string | undefined, objects: readonly Item[], start: number) {
    const { value, detail } = splitPosition(position ?? "");
    const from = detail === undefined ? { ...START, lastKey: value, after: value } : parsePosition(value, detail);
    const cutoff = from.cutoff ?? Math.max(from.since, start);
    const done = new Set<string>();
    for (let at = 0; at < from.digests.length; at += DIGEST_LENGTH)
      done.add(from.digests.slice(at, at + DIGEST_LENGTH));
    let digests = "";
    for (const object of objects) {
      const isRecent = object.modifiedMs >= cutoff;
      if (object.modifiedMs < from.since) continue;
      const isPassed = compareKeys(object.key, from.after) <= 0;
      if (isPassed && !isRecent) continue;
      const digest = digestOf(object);
      if (done.has(digest) || (isPassed && detail === undefined)) {
        digests += digest;
        if (isRecent) this.recent += digest;
      } else this.pending.push(object);
    }
    const countBefore = (time: number): number => objects.filter(({ modifiedMs }) => modifiedMs < time).length;
    const older = countBefore(from.since);
    this.missed = Math.max(0, older - from.older);
    this.olderAtEnd = countBefore(cutoff);
    this.state = { ...from, older, cutoff, digests };
    this.isDirty = from.cutoff !== undefined || older !== from.older || (detail === undefined && value !== "");
  }

  /** The number of objects that the position lists. */
  get remembered(): number {
    return this.state.digests.length / DIGEST_LENGTH;
  }

  /** The position after the completed objects. */
  get position(): string {
    const { state, recent, olderAtEnd } = this;
    if (this.completed < this.pending.length) return formatPosition(state);
    return formatPosition({
      ...START,
      lastKey: state.lastKey,
      since: state.cutoff,
      older: olderAtEnd,
      digests: recent,
    });
  }

  /** The number of records of this version of the object that an earlier pass has read. */
  recordsDone(object: ObjectInfo): number {
    return this.state.partial === digestOf(object) ? this.state.records : 0;
  }

  /** Returns a function that gives the position after some records of the next object. */
  within(object: ObjectInfo): (records: number) => string {
    const { state } = this;
    const partial = digestOf(object);
    return (records) => formatPosition({ ...state, partial, records });
  }

  complete(object: ObjectInfo): void {
    const { state } = this;
    const digest = object.modifiedMs >= state.cutoff ? digestOf(object) : "";
    this.recent += digest;
    this.completed += 1;
    this.state = {
      ...state,
      lastKey: laterKey(state.lastKey, object.key),
      after: laterKey(state.after, object.key),
      digests: state.digests + digest,
    };
  }
}

/** The size of the objects that are not read completely at a position. */
export function unreadBytes(objects: readonly ObjectInfo[], position: string | undefined): number {
  return new Pass(position, objects, Number.MAX_SAFE_INTEGER).pending.reduce((sum, { size }) => sum + size, 0);
}
