import { EMPTY_BATCH, type OpenContext } from "@mqb/core/plugin";
import { joinPosition, splitPosition } from "../../state/checkpointer.ts";
import type { Page } from "../../source/cursor.ts";
import { readDateTime } from "../values/date-time.ts";
import { HASH_RANGE, hashOf, MAX_LISTED, type OpenPass, type Pass, type PassRows } from "./ties.ts";

/** How much earlier than its commit an application may have taken the time of a row. */
const OVERLAP_MS = 30_000;
/** Beyond this many rows in one second, only their number and the sum of their hashes are kept in memory. */
const MAX_TRACKED = 10_000;
/** Limits the share of time that polling spends on rows that were delivered. */
const POLL_DELAY_MS_PER_ROW = 0.02;
/** An overlap with more rows is no longer polled once no row can be late for it. */
const MAX_IDLE_ROWS = 1000;
/** A position: its type, the date, the separator, the time, the fraction and the zone. */
const TIME = /^(str:)(\d{4}-\d\d-\d\d)([T ])(\d\d:\d\d:\d\d)(\.\d+)?(.*)$/;
const SECOND_LENGTH = "str:2026-01-01 00:00:00".length;
/** Starts the detail of a position, and tells it from that of a `TiedCursor`. */
const MARK = "w:";

/** The delivered rows whose times are in one second. */
interface Group {
  count: number;
  sum: number;
  /** The number of rows with each hash, because a table without a key can have identical rows. */
  hashes: Map<number, number> | undefined;
}

/** By the digits of their date and time, which sort chronologically. */
type Groups = Map<string, Group>;

interface Position {
  readonly value: string;
  readonly groups: Groups;
  /** A position that a user or mq-bridge has set. All rows up to it count as delivered, so the overlap ends there. */
  readonly floor: string | undefined;
}

interface RunningPass {
  readonly next: Pass;
  readonly startedAt: number;
  /** The position at its start. */
  readonly from: Position | undefined;
  /** The rows that it has read, whether it has delivered or skipped them. */
  readonly found: Groups;
  /** The group whose rows it skips by their number. Their sum has yet to show that they are the delivered ones. */
  unverified: string | undefined;
  skipped: number;
}

/**
 * Implements `CursorReader.read` for a time such as `updated_at`, which an application may take before its transaction
 * begins. Such a row becomes visible behind the position, so each pass starts 30 seconds before it and delivers the
 * rows that are new or have changed. If a second has too many rows to list them in the
 * position, a change among them delivers all of them again.
 *
 * A row that a pass has missed is at most 30 seconds older than any value that the pass read, so the next pass finds it
 * from any position. As in `TiedCursor`, a rewind or a restart therefore just begins a new pass.
 */
export class OverlappingCursor {
  private readonly openPass: OpenPass;
  private readonly context: Pick<OpenContext, "clock" | "drain">;
  private position: Position | undefined;
  /** The form of `position` that the caller has, which may list fewer rows. */
  private formatted: string | undefined;
  private pass: RunningPass | undefined;
  /** The last page ended a pass, so there is nothing more to read now. */
  private isCaughtUp = false;
  private nextPassAt = 0;
  private advancedAt = 0;
  /** A pass began 30 seconds after the value was reached, and no row before its second can be late any more. */
  private isSettled = false;

  constructor(openPass: OpenPass, context: Pick<OpenContext, "clock" | "drain">) {
    this.openPass = openPass;
    this.context = context;
  }

  /** Whether a value of a cursor is a time that this class can subtract from. */
  static isTime(value: string): boolean {
    return TIME.test(`str:${value}`);
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { clock, drain } = this.context;
    const { isCaughtUp } = this;
    this.isCaughtUp = false;
    if (after !== this.formatted) {
      this.pass = undefined;
      this.moveTo(after === undefined ? undefined : parse(after));
      this.formatted = after;
    } else if (isCaughtUp || (!this.pass && !drain && clock.monotonic() < this.nextPassAt)) return undefined;

    for (;;) {
      const pass = (this.pass ??= await this.startPass(signal));
      if (!pass) return undefined;

      const rows = await pass.next(max, signal);
      const page = rows && this.select(pass, rows, after);
      if (page) return page;
      if (rows || !this.endPass(pass)) continue;

      this.formatted = this.position && format(this.position);
      if (this.formatted === undefined || this.formatted === after) return undefined;
      this.isCaughtUp = true;
      return { batch: EMPTY_BATCH, position: this.formatted };
    }
  }

  private async startPass(signal: AbortSignal): Promise<RunningPass | undefined> {
    const { position: from } = this;
    const startedAt = this.context.clock.monotonic();
    const rows = [...(from?.groups.values() ?? [])].reduce((sum, { count }) => sum + count, 0);
    const overlapMs = this.isSettled && rows > MAX_IDLE_ROWS ? 0 : OVERLAP_MS;
    const start = from && { position: from.floor ?? earlier(from.value, overlapMs), inclusive: !from.floor };
    const next = await this.openPass(start, signal);
    return next && { next, startedAt, from, found: new Map(), unverified: undefined, skipped: 0 };
  }

  /** Returns false if a group has changed, so that another pass must follow at once. */
  private endPass(pass: RunningPass): boolean {
    const isComplete = pass.unverified === undefined;
    this.pass = undefined;
    if (this.position) this.record(pass, this.position.value, !isComplete);
    this.isSettled ||= isComplete && pass.startedAt - this.advancedAt >= OVERLAP_MS;
    this.nextPassAt = this.context.clock.monotonic() + Math.floor(pass.skipped * POLL_DELAY_MS_PER_ROW);
    return isComplete;
  }

  /** Returns a page of the rows that were not delivered, if there are any. Stops the pass at a group that has changed. */
  private select(pass: RunningPass, rows: PassRows, after: string | undefined): Page | undefined {
    const { batch, positionAt, unsafeRecycle } = rows;
    const oldest = secondOf(earlier(positionAt(batch.length - 1), OVERLAP_MS));
    const fresh: number[] = [];
    for (let index = 0; index < batch.length && this.pass; index++) {
      const result = classify(pass, rows, index, oldest);
      if (result === "new") fresh.push(index);
      else if (result === "delivered") pass.skipped++;
      else this.pass = undefined;
    }

    const before = this.position;
    const valueAfter = (count: number): string => {
      const value = positionAt(fresh[count - 1]!);
      return !before || before.value === before.floor || isLater(value, before.value) ? value : before.value;
    };
    if (fresh.length === 0) {
      if (!this.pass) this.record(pass, before!.value, true);
      unsafeRecycle?.();
      return undefined;
    }

    const position = (this.formatted = format(this.record(pass, valueAfter(fresh.length), !this.pass)));
    return {
      batch: fresh.length === batch.length ? batch : batch.select(Uint32Array.from(fresh)),
      position,
      positionBefore(count) {
        const groups = after === undefined ? new Map<string, Group>() : parse(after).groups;
        for (const index of fresh.slice(0, count)) add(groups, secondOf(positionAt(index)), hashOf(batch, index));
        return format(positionOf(valueAfter(count), groups, before?.floor));
      },
      ...(unsafeRecycle && { unsafeRecycle }),
    };
  }

  /**
   * Makes the rows that a pass has found part of the position.
   * @param hasChanged The unverified group differs from the delivered one, so the next pass delivers all its rows.
   */
  private record({ from, found, unverified }: RunningPass, value: string, hasChanged: boolean): Position {
    const verified = [...found].filter(([second]) => second !== unverified);
    const position = positionOf(value, new Map([...(from?.groups ?? []), ...verified]), from?.floor);
    if (hasChanged) position.groups.delete(unverified!);
    for (const [second] of verified) if (!position.groups.has(second)) found.delete(second);

    this.moveTo(position);
    return position;
  }

  private moveTo(position: Position | undefined): void {
    if (position?.value !== this.position?.value) {
      this.advancedAt = this.context.clock.monotonic();
      this.isSettled = false;
    }
    this.position = position;
  }
}

/**
 * Compares a row with the delivered ones, and adds it to `pass.found`.
 * @param oldest Earlier seconds will not be read again, so their new rows need no hash.
 * @returns `changed` if the rows that were skipped in the group `pass.unverified` are not the delivered ones.
 */
function classify(pass: RunningPass, rows: PassRows, index: number, oldest: string): "new" | "delivered" | "changed" {
  const { from, found } = pass;
  const second = secondOf(rows.positionAt(index));
  if (pass.unverified !== undefined && pass.unverified !== second) return "changed";

  const delivered = from?.groups.get(second);
  if (!delivered && second < oldest) return "new";

  const rowHash = hashOf(rows.batch, index);
  const { count, sum, hashes } = add(found, second, rowHash);
  if (!delivered) return "new";
  if (delivered.hashes)
    return (hashes?.get(rowHash) ?? Infinity) <= (delivered.hashes.get(rowHash) ?? 0) ? "delivered" : "new";
  if (count > delivered.count) return "new";

  const isLast = count === delivered.count;
  pass.unverified = isLast && sum === delivered.sum ? undefined : second;
  return isLast && sum !== delivered.sum ? "changed" : "delivered";
}

function countHash(hashes: Map<number, number>, rowHash: number): Map<number, number> {
  return hashes.set(rowHash, (hashes.get(rowHash) ?? 0) + 1);
}

function add(groups: Groups, second: string, rowHash: number): Group {
  let group = groups.get(second);
  if (!group) groups.set(second, (group = { count: 0, sum: 0, hashes: new Map() }));

  group.count++;
  group.sum = (group.sum + rowHash) % HASH_RANGE;
  group.hashes = group.count > MAX_TRACKED ? undefined : group.hashes && countHash(group.hashes, rowHash);
  return group;
}

/** Keeps the groups and the floor that are within the overlap of `value`. */
function positionOf(value: string, groups: Groups, floor: string | undefined): Position {
  const start = earlier(value, OVERLAP_MS);
  const oldest = secondOf(start);
  const hasFloor = floor !== undefined && (floor === value || instantOf(floor) >= instantOf(start));
  const recent = new Map([...groups].filter(([second]) => second >= oldest));
  return { value, groups: recent, floor: hasFloor ? floor : undefined };
}

function secondOf(value: string): string {
  return value === "str:infinity" ? "z" : value.slice(0, SECOND_LENGTH).replace(/\D/g, "");
}

/** Returns `NaN` for an unknown notation. */
function instantOf(value: string): number {
  return TIME.test(value) ? (readDateTime(value.slice("str:".length))?.epochMilliseconds ?? Number.NaN) : Number.NaN;
}

/** Returns the start of an earlier second, in the same notation. A value such as `infinity` stays as it is. */
function earlier(value: string, ms: number): string {
  const [, type, date, separator = "", time, fraction = "", zone] = TIME.exec(value) ?? [];
  const start = new Date((readDateTime(`${date}T${time}`)?.epochMilliseconds ?? Number.NaN) - ms);
  if (!(start.getUTCFullYear() > 0)) return value;

  return type + start.toISOString().slice(0, 19).replace("T", separator) + fraction.replace(/\d/g, "0") + zone;
}

/** In doubt it returns true, because a position that moves back only repeats rows. */
function isLater(value: string, other: string): boolean {
  const isSameNotation = TIME.exec(value)?.[3] === TIME.exec(other)?.[3];
  if (!isSameNotation) return true;
  if (secondOf(value) !== secondOf(other)) return secondOf(value) > secondOf(other);

  const fractionOf = (text: string): number => Number(TIME.exec(text)?.[5] ?? 0);
  return fractionOf(value) > fractionOf(other);
}

/**
 * The detail is `w:FLOOR` in hexadecimal, followed by `,SECOND:COUNT:SUM` for each group, and by `:HASH` for each row of
 * the newest groups that are small enough.
 */
function format({ value, groups, floor }: Position): string {
  if (value === floor) return value;

  let capacity = MAX_LISTED;
  const newestFirst = [...groups].sort(([a], [b]) => (a < b ? 1 : -1));
  const parts = newestFirst.map(([second, { count, sum, hashes }]) => {
    const listed =
      hashes && count <= capacity
        ? [...hashes].flatMap(([rowHash, rows]) => new Array<number>(rows).fill(rowHash))
        : [];
    capacity -= listed.length;
    return [second, ...[count, sum, ...listed].map((number) => number.toString(36))].join(":");
  });
  return joinPosition(value, [MARK + Buffer.from(floor ?? "").toString("hex"), ...parts].join(","));
}

function parse(position: string): Position {
  const { value, detail } = splitPosition(position);
  const groups: Groups = new Map();
  if (detail === undefined) return { value, groups, floor: value };

  // The detail of a `TiedCursor` does not show which rows of the overlap were delivered.
  if (!detail.startsWith(MARK)) return { value, groups, floor: undefined };

  const [floor = "", ...parts] = detail.slice(MARK.length).split(",");
  for (const part of parts) {
    const [second = "", ...digits] = part.split(":");
    const [count = 0, sum = 0, ...hashes] = digits.map((number) => Number.parseInt(number, 36));
    groups.set(second, { count, sum, hashes: hashes.length > 0 ? hashes.reduce(countHash, new Map()) : undefined });
  }
  return { value, groups, floor: Buffer.from(floor, "hex").toString() || undefined };
}
