import type { OffsetRange, SourcePartition, SourcePosition, StoredOffsets } from "@mqb/core/plugin";
import { StoredFormat } from "../state/stored-format.ts";
import { OffsetSet } from "./offset-set.ts";

const FORMAT = new StoredFormat(1);
const REQUIRED = ["settled", "written", "last"];

/** The stored form of a `Coverage`. */
interface Stored {
  readonly incarnation?: string | undefined;
  readonly streamId?: string | undefined;
  readonly latestTime?: number | undefined;
  readonly settledEnd?: string | undefined;
  readonly settled: string;
  readonly written: readonly (readonly [split: string, offsets: string])[];
  readonly last: readonly (readonly [sequence: string, offset: string])[];
}

/** The key of `written` for whole messages and first parts. */
const WHOLE = "";
/** In the other sets, the index of a part takes the lowest bits. */
const PART_BITS = 32n;
/** A reader that starts after a gap, such as a filtered message before a crash, adds a range. */
const MAX_SETTLED_RANGES = 32;

/**
 * The messages of one partition that a sink must not write again, in whatever order they arrive.
 *
 * - `settled` has the offsets that the source has acked: written, filtered, dropped or dead-lettered.
 * - `written` has exactly the other messages and parts that were written. It loses them when they are settled, so its size
 *   follows the batches in flight.
 * - `last` has, for each sequence of messages that overwrite each other, the offset that was written most recently. It moves
 *   back when a nacked message is written late, and the later ones of its sequence are then written again.
 */
export class Coverage {
  /** The text was stored for a stream with another `streamId`, and is ignored. */
  readonly isReplaced: boolean;
  private readonly partition: SourcePartition;
  private readonly settled: OffsetSet;
  private readonly written: Map<string, OffsetSet>;
  private readonly last: Map<string, bigint>;
  /** The end of all offsets that were stored. */
  private readonly end: bigint | undefined;
  private settledEnd: bigint | undefined;
  /** No covered message has a later timestamp. */
  private latestTime: number | undefined;
  private hasNewWrites = false;

  /** @param text The result of `serialize`. It is ignored if it belongs to another incarnation. */
  constructor(partition: SourcePartition, text: string | undefined) {
    const parsed =
      text === undefined ? undefined : FORMAT.parse<Stored>(`the target's position of ${partition.id}`, text, REQUIRED);
    const { streamId, incarnation } = partition;
    this.isReplaced = streamId !== undefined && parsed?.streamId !== undefined && parsed.streamId !== streamId;
    const stored = parsed?.incarnation === incarnation && !this.isReplaced ? parsed : undefined;
    this.partition = partition;
    this.settled = OffsetSet.parse(stored?.settled ?? "");
    this.written = new Map(stored?.written.map(([split, offsets]) => [split, OffsetSet.parse(offsets)]));
    this.last = new Map(stored?.last.map(([sequence, offset]) => [sequence, BigInt(offset)]));
    this.settledEnd = stored?.settledEnd === undefined ? undefined : BigInt(stored.settledEnd);
    this.latestTime = stored?.latestTime;
    const ends = [this.settled.span?.to, this.writtenSpan()?.to].filter((end) => end !== undefined);
    this.end = ends.length === 0 ? undefined : ends.reduce(max);
  }

  /** @throws One of `storeErrors` unless this release can read `text`. */
  static checkFormat(store: string, text: string): void {
    FORMAT.parse(store, text, REQUIRED);
  }

  /** What was stored, unless that is nothing. */
  get offsets(): StoredOffsets | undefined {
    return this.end === undefined ? undefined : { settledEnd: this.settledEnd, end: this.end };
  }

  has({ offset, part }: SourcePosition, sequence: string | undefined): boolean {
    if (this.settled.has(offset)) return true;
    const isWritten = this.written.get(part?.split ?? WHOLE)?.has(part ? partKey(offset, part.index) : offset) ?? false;
    if (!isWritten || sequence === undefined) return isWritten;
    return offset <= (this.last.get(sequence) ?? offset - 1n);
  }

  /** Whether any whole message of a non-empty range of offsets is settled or written. */
  hasAny(from: bigint, to: bigint): boolean {
    return this.settled.intersects(from, to) || (this.written.get(WHOLE)?.intersects(from, to) ?? false);
  }

  /** Whether a message has an offset that was passed, but is newer than all that had been read by then. */
  contradicts({ offset, time }: SourcePosition): boolean {
    if (time === undefined || this.latestTime === undefined || time <= this.latestTime) return false;

    // An id rules out a recreation, but not a log that lost its end and reused the offsets, as after an unclean leader
    // election. Only the offsets that were read prove that, because timestamps need not ascend.
    if (this.partition.streamId !== undefined) return this.hasAny(offset, offset + 1n);
    return this.end !== undefined && offset < this.end;
  }

  add({ offset, previous, part }: SourcePosition, sequence: string | undefined): void {
    const split = part?.split ?? WHOLE;
    let written = this.written.get(split);
    if (!written) this.written.set(split, (written = new OffsetSet()));
    if (part) written.add(partKey(offset, part.index), partKey(offset, part.index + 1));
    else written.add(previous === undefined ? offset : previous + 1n, offset + 1n);
    if (sequence !== undefined) this.last.set(sequence, offset);
    this.hasNewWrites = true;
  }

  /** Whether this covers any message that `other` has as written. */
  overlaps(other: Coverage): boolean {
    for (const [split, offsets] of other.written) {
      const bits = split === WHOLE ? 0n : PART_BITS;
      const written = this.written.get(split);
      for (const { from, to } of offsets.ranges())
        if (written?.intersects(from, to) || this.settled.intersects(from >> bits, ((to - 1n) >> bits) + 1n))
          return true;
    }
    return false;
  }

  /** Adds the messages that `other` has as written. Neither may use sequences. */
  merge(other: Coverage): void {
    for (const [split, offsets] of other.written) {
      const written = this.written.get(split) ?? new OffsetSet();
      this.written.set(split, written);
      for (const { from, to } of offsets.ranges()) written.add(from, to);
      this.hasNewWrites = true;
    }
  }

  /** Takes over the acked prefix of the source. */
  advance(): void {
    const { latestTime, settled } = this.partition;

    // The source reads ahead, so during a replay its time can be that of a message at a reused offset. Storing that time
    // would hide the message from `contradicts`, so the time only moves when more messages are covered.
    if (latestTime !== undefined && (this.hasNewWrites || (settled && !this.covers(settled)))) {
      this.latestTime = Math.max(latestTime, this.latestTime ?? latestTime);
    }

    if (settled) {
      // An earlier reader has settled what it wrote before this one's first offset.
      const earlier = this.writtenSpan();
      if (earlier) this.settle(earlier.from, min(earlier.to, settled.from));
      this.settle(settled.from, settled.to);
      this.settledEnd = settled.to;
      this.settled.limitRanges(MAX_SETTLED_RANGES);
    }
  }

  /** Advances, and returns the text to store. */
  serialize(): string {
    this.advance();
    const { incarnation, streamId } = this.partition;
    return FORMAT.stringify({
      incarnation,
      streamId,
      latestTime: this.latestTime,
      settledEnd: this.settledEnd?.toString(),
      settled: this.settled.toJSON(),
      written: Array.from(this.written, ([split, offsets]) => [split, offsets.toJSON()]),
      last: Array.from(this.last, ([sequence, offset]) => [sequence, `${offset}`]),
    } satisfies Stored);
  }

  /** Whether every offset of a range is settled or written. */
  private covers(range: OffsetRange): boolean {
    const uncovered = new OffsetSet();
    uncovered.add(range.from, range.to);
    for (const { from, to } of this.settled.ranges()) uncovered.delete(from, to);
    for (const { from, to } of this.written.get(WHOLE)?.ranges() ?? []) uncovered.delete(from, to);
    return uncovered.span === undefined;
  }

  private settle(from: bigint, to: bigint): void {
    this.settled.add(from, to);
    for (const [split, written] of this.written) {
      const bits = split === WHOLE ? 0n : PART_BITS;
      written.delete(from << bits, to << bits);
      if (!written.span) this.written.delete(split);
    }
    for (const [sequence, offset] of this.last) if (offset >= from && offset < to) this.last.delete(sequence);
  }

  private writtenSpan(): OffsetSet["span"] {
    const spans = Array.from(this.written, ([split, { span }]) => {
      const bits = split === WHOLE ? 0n : PART_BITS;
      return { from: span!.from >> bits, to: ((span!.to - 1n) >> bits) + 1n };
    });
    if (spans.length === 0) return undefined;
    return { from: spans.map(({ from }) => from).reduce(min), to: spans.map(({ to }) => to).reduce(max) };
  }
}

function partKey(offset: bigint, index: number): bigint {
  return (offset << PART_BITS) + BigInt(index);
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

function max(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
