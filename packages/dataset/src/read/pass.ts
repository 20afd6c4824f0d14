import { hash } from "node:crypto";
import { checkpointErrors, joinPosition, splitPosition } from "@mqb/sdk/unstable";
import { compareKeys, type ObjectInfo } from "../bucket.ts";
import {
  type Bookmark,
  bookmarkId,
  entriesOf,
  type FollowedObject,
  formatEntry,
  parseEntry,
  type TrackedFile,
  UNREAD,
} from "./bookmark.ts";

const DIGEST_LENGTH = 16;
/** `since:older:cutoff:after:partial:records:digests[:bookmarks[:newest]]`. `cutoff` is empty between passes, and `after` is in hex. */
const DETAIL = /^(\d+):(\d+):(\d*):([\da-f]*):([\da-f]*):(\d+):([\da-f]*)(?::([\da-fpx,]*)(?::(\d+))?)?$/;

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
  /** The concatenated bookmarks of the followed files that may grow or are not read yet. */
  readonly bookmarks: string;
  /** The latest change of a followed file that was listed, or 0. */
  readonly newest: number;
}

/** The bookmarks of a followed file before and after it is read. */
export interface Progress {
  readonly start: Bookmark;
  readonly reached: Bookmark;
  readonly isWaiting: boolean;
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
  bookmarks: "",
  newest: 0,
};

function formatPosition(position: Position): string {
  const { lastKey, since, older, cutoff = NaN, after, partial, records, digests, bookmarks, newest } = position;
  const followed = bookmarks !== "" || newest > 0 ? `:${bookmarks}:${newest}` : "";
  const pass = Number.isNaN(cutoff) ? ":" : `${cutoff}:${Buffer.from(after).toString("hex")}`;
  return joinPosition(lastKey, `${since}:${older}:${pass}:${partial}:${records}:${digests}${followed}`);
}

function parsePosition(lastKey: string, detail: string): Position {
  const [, since, older, cutoff, after = "", partial = "", records, digests, bookmarks = "", newest = 0] =
    DETAIL.exec(detail) ?? [];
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
    bookmarks,
    newest: Number(newest),
  };
}

function digestOf({ key, version }: ObjectInfo): string {
  return hash("sha256", `${key}\0${version}`).slice(0, DIGEST_LENGTH);
}

function splitDigests(text: string): Set<string> {
  const digests = new Set<string>();
  for (let at = 0; at < text.length; at += DIGEST_LENGTH) digests.add(text.slice(at, at + DIGEST_LENGTH));
  return digests;
}

/** With coarse timestamps, a log that was rotated and has reached the same size again can have the same version. */
function hasRotated({ identity }: FollowedObject, stored: ReadonlyMap<string, string>): boolean {
  const entry = stored.get(bookmarkId(identity));
  if (!entry || !identity?.rotatedAfter) return false;
  return identity.rotatedAfter > parseEntry(entry).identity.rotatedAfter;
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
export class Pass<Item extends FollowedObject> {
  /** The objects to read. Call `complete` for each, in this order. */
  readonly pending: Item[] = [];
  /** The number of objects that appeared with a time before the window, at least. They are not read. */
  readonly missed: number;
  /** Whether the position changes even if nothing is pending. */
  readonly isDirty: boolean;
  private state: Position & { readonly cutoff: number };
  /** The digests that outlive this pass. `state.digests` also has those that leave the window. */
  private recent = "";
  /** The digests that the position had when the pass began. */
  private readonly done: ReadonlySet<string>;
  private readonly olderAtEnd: number;
  private completed = 0;
  /** The position and its bookmarks when the pass began. */
  readonly origin: string | undefined;
  private readonly bookmarks: Map<string, string>;

  /**
   * @param position A key without a detail, as from mq-bridge or `mqb checkpoint set`, covers all listed objects up to it.
   * @param start From `windowStart`.
   */
  constructor(position: string | undefined, objects: readonly Item[], start: number) {
    const { value, detail } = splitPosition(position ?? "");
    const from = detail === undefined ? { ...START, lastKey: value, after: value } : parsePosition(value, detail);
    const cutoff = from.cutoff ?? Math.max(from.since, start);
    this.done = splitDigests(from.digests);
    const stored = entriesOf(from.bookmarks);
    let digests = "";
    for (const object of objects) {
      const isRecent = object.modifiedMs >= cutoff;
      if (object.modifiedMs < from.since) continue;
      const isPassed = compareKeys(object.key, from.after) <= 0;
      if (isPassed && !isRecent) continue;
      const digest = digestOf(object);
      if ((this.done.has(digest) && !hasRotated(object, stored)) || (isPassed && detail === undefined)) {
        digests += digest;
        if (isRecent) this.recent += digest;
      } else this.pending.push(object);
    }
    const countBefore = (time: number): number => objects.filter(({ modifiedMs }) => modifiedMs < time).length;
    const older = countBefore(from.since);
    this.missed = Math.max(0, older - from.older);
    this.olderAtEnd = countBefore(cutoff);
    this.origin = position;
    const ids = new Set(objects.map(({ identity }) => bookmarkId(identity)));
    this.bookmarks = new Map([...stored].filter(([id]) => ids.has(id)));
    for (const { identity, bookmark } of objects)
      if (identity && bookmark) this.bookmarks.set(bookmarkId(identity), formatEntry({ identity, bookmark }));
    const hasChanged = [...stored].some(([id, entry]) => this.bookmarks.get(id) !== entry);
    for (const object of this.pending) this.markUnread(object);

    const followed = objects.filter(({ identity }) => identity);
    const newest = followed.reduce((time, { modifiedMs }) => Math.max(time, modifiedMs), from.newest);
    this.state = { ...from, older, cutoff, digests, newest, bookmarks: [...this.bookmarks.values()].join("") };
    this.isDirty =
      hasChanged || from.cutoff !== undefined || older !== from.older || (detail === undefined && value !== "");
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
      bookmarks: state.bookmarks,
      newest: state.newest,
    });
  }

  /** Whether an earlier pass has completed this version of the object. A rotation of its log makes it pending again. */
  hasRead(object: ObjectInfo): boolean {
    return this.done.has(digestOf(object));
  }

  /** The number of records of this version of the object that an earlier pass has read. */
  recordsDone(object: ObjectInfo): number {
    return this.state.partial === digestOf(object) ? this.state.records : 0;
  }

  bookmarkOf({ identity }: FollowedObject): Bookmark | undefined {
    const entry = this.bookmarks.get(bookmarkId(identity));
    return entry === undefined ? undefined : parseEntry(entry).bookmark;
  }

  /** Returns a function that gives the position after some records of the next object. */
  within(object: FollowedObject, start?: Bookmark): (records: number) => string {
    const { state } = this;
    if (start)
      return (done) =>
        formatPosition({ ...state, bookmarks: this.withBookmark(state, object, { ...start, done, hasUnread: true }) });

    const partial = digestOf(object);
    return (records) => formatPosition({ ...state, partial, records });
  }

  /** A growing file that is waiting is pending in the next pass too. */
  complete(object: FollowedObject, growing?: Progress): void {
    const { state } = this;
    const digest = object.modifiedMs >= state.cutoff && !growing?.isWaiting ? digestOf(object) : "";
    this.recent += digest;
    this.completed += 1;
    this.state = {
      ...state,
      lastKey: laterKey(state.lastKey, object.key),
      after: laterKey(state.after, object.key),
      digests: state.digests + digest,
      // An empty log may be written and rotated before the next pass.
      bookmarks: this.withBookmark(state, object, growing?.reached ?? (object.size === 0 ? UNREAD : undefined)),
    };
  }

  /** Puts a file into the position before its turn, so that it is missed if it disappears until then. */
  private markUnread(object: FollowedObject): void {
    const { identity, size } = object;
    const bookmark = this.bookmarkOf(object) ?? UNREAD;
    if (!identity) return;

    const hasUnread = bookmark.hasUnread || size > bookmark.size;
    this.bookmarks.set(bookmarkId(identity), formatEntry({ identity, bookmark: { ...bookmark, hasUnread } }));
  }

  private withBookmark({ bookmarks }: Position, { identity }: FollowedObject, bookmark: Bookmark | undefined): string {
    if (!identity) return bookmarks;

    const previous = this.bookmarks.get(bookmarkId(identity));
    const entry = bookmark ? formatEntry({ identity, bookmark }) : "";
    return previous === undefined ? bookmarks + entry : bookmarks.replace(previous, entry);
  }
}

/** The followed files of a position by id, and the latest change that it has seen. */
export function trackedAt(position: string | undefined): { files: Map<string, TrackedFile>; newest: number } {
  const { value, detail } = splitPosition(position ?? "");
  const { bookmarks, newest } = detail === undefined ? START : parsePosition(value, detail);
  return { files: new Map([...entriesOf(bookmarks)].map(([id, entry]) => [id, parseEntry(entry)])), newest };
}

export function unreadObjects<Item extends ObjectInfo>(objects: readonly Item[], position: string | undefined): Item[] {
  return new Pass(position, objects, Number.MAX_SAFE_INTEGER).pending;
}

/** The size of the objects that are not read completely at a position. */
export function unreadBytes(objects: readonly ObjectInfo[], position: string | undefined): number {
  return unreadObjects(objects, position).reduce((sum, { size }) => sum + size, 0);
}
