import { batchOf, type Delivery, type Disposition } from "@mqb/sdk";
import { slabBatch } from "@mqb/sdk/unstable";
import type { ChangedTable } from "./chunk.ts";
import { ChangeFields, type FieldOptions } from "./fields.ts";
import type { ChangeLog, RowRange } from "./log.ts";

/** The result of committing one delivery. */
export interface CommitResult {
  readonly range: RowRange;
  /** Rows before this index of the chunk are acked. */
  readonly to: number;
  /** The remaining rows will be redelivered. */
  readonly hasNacked: boolean;
  /** The confirmed position advanced. */
  readonly hasAdvanced: boolean;
}

/** Returns `true` for a change that is acked without being delivered. */
export type ChangeFilter = (table: ChangedTable, position: bigint) => boolean;

const LINE_BREAK = Buffer.from("\n");
const DONE: Promise<void> = Promise.resolve();

/** What a change source returns when its signal aborts. */
export const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: () => DONE };

/** Delivers the ready rows of a log without copying them. After a nack, all later rows are redelivered. */
export class DeliveryQueue {
  private readonly log: ChangeLog;
  private readonly options: FieldOptions;
  private readonly settled: (settled: CommitResult) => Promise<void>;
  private readonly skips: ChangeFilter | undefined;
  private epoch = 0;

  constructor(
    log: ChangeLog,
    options: FieldOptions,
    settled: (settled: CommitResult) => Promise<void>,
    skips?: ChangeFilter,
  ) {
    this.log = log;
    this.options = options;
    this.settled = settled;
    this.skips = skips;
  }

  next(max: number): Delivery | undefined {
    const range = this.log.take(max);
    if (!range) return undefined;
    const { chunk, from, to } = range;
    const slab = {
      bytes: chunk.bytes,
      starts: chunk.starts.subarray(from, to),
      ends: chunk.ends.subarray(from, to),
      terminator: LINE_BREAK,
    };
    const { epoch, log } = this;
    log.retain(range);
    const batch = slabBatch(slab, new ChangeFields(chunk, from, this.options));
    const selected = this.selectedRows(range);
    let isRecycled = false;
    return {
      batch: selected ? batch.select(selected) : batch,
      commit: (dispositions) => this.settle(range, epoch, firstNack(dispositions, selected)),
      unsafeRecycle: () => {
        if (isRecycled) return;
        isRecycled = true;
        log.recycle(range);
      },
    };
  }

  /** Returns `undefined` if no row is skipped. */
  private selectedRows({ chunk, from, to }: RowRange): Uint32Array | undefined {
    const { skips } = this;
    if (!skips) return undefined;
    const selected: number[] = [];
    for (let row = from; row < to; row++)
      if (!skips(chunk.relations[chunk.relationOf[row]!]!, chunk.lsns[row]!)) selected.push(row - from);
    return selected.length === to - from ? undefined : Uint32Array.from(selected);
  }

  private settle(range: RowRange, epoch: number, nacked: number | undefined): Promise<void> {
    // An earlier nack has already rewound the log past these rows.
    if (epoch !== this.epoch) return DONE;
    const { log } = this;
    const hasNacked = nacked !== undefined;
    const to = hasNacked ? range.from + nacked : range.to;
    const before = log.confirmed;
    log.ack(range, to);
    if (hasNacked) {
      this.epoch++;
      log.rewind();
    }
    return this.settled({ range, to, hasNacked, hasAdvanced: log.confirmed !== before });
  }
}

function firstNack(
  dispositions: readonly Disposition[] | undefined,
  selected: Uint32Array | undefined,
): number | undefined {
  const index = dispositions?.findIndex(({ type }) => type === "nack") ?? -1;
  return index < 0 ? undefined : (selected?.[index] ?? index);
}
