import { hash } from "node:crypto";
import { EMPTY_BATCH, type MessageBatch, type OpenContext } from "@mqb/core/plugin";
import { joinPosition, splitPosition } from "../../state/checkpointer.ts";
import type { Page } from "../../source/cursor.ts";

/** Where a pass begins: at the rows that have this position, or after them. */
export interface PassStart {
  readonly position: string;
  readonly inclusive: boolean;
}

/** Consecutive rows of a pass. */
export interface PassRows extends Pick<Page, "batch" | "unsafeRecycle"> {
  /** The cursor value of a row, in the form in which it is stored. */
  positionAt(index: number): string;
}

/**
 * Returns the next rows in the order of the cursor, or `undefined` at the end. A pass must not continue beyond the
 * greatest value that one of its queries saw as the last. Equal values that span batches must have a stable order.
 */
export type Pass = (max: number, signal: AbortSignal) => Promise<PassRows | undefined>;

/** Starts a pass. Returns `undefined` if nothing can be read now. */
export type OpenPass = (start: PassStart | undefined, signal: AbortSignal) => Promise<Pass | undefined>;

/** The hashes of a set of rows. Beyond `MAX_LISTED` rows, only their number and sum are known. */
interface RowSet {
  readonly count: number;
  readonly sum: number;
  readonly hashes: readonly number[] | undefined;
}

interface Position {
  readonly value: string;
  /** The delivered rows that have this value. `undefined`: all of them, as in a position that a user has set. */
  readonly delivered: RowSet | undefined;
}

/** The part of a pass that reads the value of its start again. */
interface Rereading {
  /** The delivered rows that the pass has not found yet. */
  missing: RowSet;
  /** No row with a greater value has been read. */
  isAtStart: boolean;
}

export const MAX_LISTED = 512;
const HASH_HEX_DIGITS = 12;
export const HASH_RANGE = 16 ** HASH_HEX_DIGITS;
/** Limits the load of polling a value that many rows share. */
const POLL_DELAY_MS_PER_ROW = 0.1;
const NO_ROWS: RowSet = { count: 0, sum: 0, hashes: [] };

/**
 * Implements `CursorReader.read` for a cursor whose values are not unique, such as `updated_at`. A row can get the last
 * value after that value was read, so each pass reads it again and omits the rows that were delivered. Their hashes are
 * part of the position. If more than 512 rows share the value and they change other than at their end, all of them are
 * delivered again.
 *
 * The only state that outlives a pass is the position, so a rewind or a restart just begins a new pass.
 */
export class TiedCursor {
  private readonly openPass: OpenPass;
  private readonly context: Pick<OpenContext, "clock" | "drain">;
  private position: Position | undefined;
  private pass: Pass | undefined;
  private rereading: Rereading | undefined;
  private nextPassAt = 0;

  constructor(openPass: OpenPass, context: Pick<OpenContext, "clock" | "drain">) {
    this.openPass = openPass;
    this.context = context;
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { clock, drain } = this.context;
    if (after !== (this.position && format(this.position))) {
      this.position = after === undefined ? undefined : parse(after);
      this.pass = undefined;
    } else if (!this.pass && !drain && clock.monotonic() < this.nextPassAt) return undefined;
    for (;;) {
      this.pass ??= await this.startPass(signal);
      if (!this.pass) return undefined;
      const rows = await this.pass(max, signal);
      const fresh = rows ? this.undelivered(rows) : undefined;
      if (rows && fresh) {
        if (fresh.indices.length > 0) return this.page(rows, fresh.indices, fresh.atStart);
        continue;
      }
      if (!this.endPass(rows !== undefined)) continue;
      const position = this.position && format(this.position);
      return position === undefined || position === after ? undefined : { batch: EMPTY_BATCH, position };
    }
  }

  /**
   * Updates the position after a pass. Returns false if the rows of its value must be read again at once.
   * @param hasUnknownChanges The pass was stopped, because those rows differ from the delivered ones.
   */
  private endPass(hasUnknownChanges: boolean): boolean {
    this.pass = undefined;
    const { value, delivered } = this.position ?? {};
    const missing = this.rereading?.isAtStart ? this.rereading.missing : NO_ROWS;
    if (hasUnknownChanges || (missing.count > 0 && !missing.hashes)) {
      // The sum does not show which rows have changed.
      this.position = { value: value!, delivered: NO_ROWS };
      return false;
    }
    this.nextPassAt = this.context.clock.monotonic() + Math.floor((delivered?.count ?? 0) * POLL_DELAY_MS_PER_ROW);
    // A row that was changed must be delivered again if it is changed back.
    if (missing.count > 0) this.position = { value: value!, delivered: without(delivered!, missing.hashes!) };
    return true;
  }

  private startPass(signal: AbortSignal): Promise<Pass | undefined> {
    const { position } = this;
    this.rereading = position?.delivered && { missing: position.delivered, isAtStart: true };
    return this.openPass(position && { position: position.value, inclusive: position.delivered !== undefined }, signal);
  }

  /**
   * Returns the rows to deliver, and the number of leading rows that have the value of the pass's start. Returns
   * `undefined` if these rows differ from the delivered ones in an unknown way.
   */
  private undelivered({ batch, positionAt }: PassRows): { indices: number[]; atStart: number } | undefined {
    const indices = Array.from({ length: batch.length }, (_, index) => index);
    const { rereading } = this;
    if (!rereading?.isAtStart) return { indices, atStart: 0 };
    // The last match counts, because a database can treat different strings as equal, such as 1.0 and 1.00.
    const atStart = indices.findLastIndex((index) => positionAt(index) === this.position!.value) + 1;
    rereading.isAtStart = atStart === batch.length;
    const isDelivered = (index: number): boolean => {
      const { missing } = rereading;
      if (index >= atStart || missing.count === 0) return false;
      const rowHash = hashOf(batch, index);
      if (missing.hashes && !missing.hashes.includes(rowHash)) return false;
      rereading.missing = without(missing, [rowHash]);
      return true;
    };
    const fresh = indices.filter((index) => !isDelivered(index));
    const { count, sum, hashes } = rereading.missing;
    const differs = !hashes && (count === 0 ? sum !== 0 : !rereading.isAtStart);
    return differs ? undefined : { indices: fresh, atStart };
  }

  private page({ batch, positionAt, unsafeRecycle }: PassRows, indices: readonly number[], atStart: number): Page {
    const before = this.position;
    const valueAt = (index: number): string =>
      indices[index]! < atStart ? before!.value : positionAt(indices[index]!);
    const positionAfter = (count: number): Position => {
      const value = valueAt(count - 1);
      const hashes: number[] = [];
      for (let index = count - 1; index >= 0 && valueAt(index) === value; index--)
        hashes.push(hashOf(batch, indices[index]!));
      const earlier = before?.value === value ? before.delivered : undefined;
      return { value, delivered: including(earlier ?? NO_ROWS, hashes) };
    };
    this.position = positionAfter(indices.length);
    return {
      batch: indices.length === batch.length ? batch : batch.select(Uint32Array.from(indices)),
      position: format(this.position),
      positionBefore: (index) => format(positionAfter(index)),
      ...(unsafeRecycle && { unsafeRecycle }),
    };
  }
}

export function hashOf(batch: MessageBatch, index: number): number {
  return Number.parseInt(hash("sha256", batch.payload(index)).slice(0, HASH_HEX_DIGITS), 16);
}

function including(set: RowSet, hashes: readonly number[]): RowSet {
  const count = set.count + hashes.length;
  return {
    count,
    sum: hashes.reduce((sum, one) => (sum + one) % HASH_RANGE, set.sum),
    hashes: set.hashes && count <= MAX_LISTED ? [...set.hashes, ...hashes] : undefined,
  };
}

function without(set: RowSet, hashes: readonly number[]): RowSet {
  return {
    count: set.count - hashes.length,
    sum: hashes.reduce((sum, one) => (sum - one + HASH_RANGE) % HASH_RANGE, set.sum),
    hashes: set.hashes && hashes.reduce((rest, one) => rest.toSpliced(rest.indexOf(one), 1), set.hashes),
  };
}

/** The detail of a position is `HASH,HASH,…` or `COUNT:SUM`, in base 36. */
function format({ value, delivered }: Position): string {
  if (!delivered) return value;
  const { count, sum, hashes } = delivered;
  const digits = (numbers: readonly number[]): string[] => numbers.map((number) => number.toString(36));
  return joinPosition(value, hashes ? digits(hashes).join(",") : digits([count, sum]).join(":"));
}

function parse(position: string): Position {
  const { value, detail } = splitPosition(position);
  if (detail === undefined) return { value, delivered: undefined };
  const numbers = (detail.match(/[\da-z]+/g) ?? []).map((digits) => Number.parseInt(digits, 36));
  if (!detail.includes(":")) return { value, delivered: including(NO_ROWS, numbers) };
  const [count = 0, sum = 0] = numbers;
  return { value, delivered: { count, sum, hashes: undefined } };
}
