import { batchOf, type Delivery, type Disposition } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import type { ChangedTable } from "./chunk.ts";
import { ChangeFields, type FieldOptions } from "./fields.ts";
import type { ChangeLog, Taken } from "./log.ts";

/** The result of committing one delivery. */
export interface Settled {
  readonly taken: Taken;
  /** Rows before this index of the chunk are acked. */
  readonly to: number;
  /** The remaining rows will be redelivered. */
  readonly hasNacked: boolean;
  /** The confirmed position advanced. */
  readonly hasMoved: boolean;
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
  private readonly settled: (settled: Settled) => Promise<void>;
  private readonly skips: ChangeFilter | undefined;
  private epoch = 0;

  constructor(
    log: ChangeLog,
    options: FieldOptions,
    settled: (settled: Settled) => Promise<void>,
    skips?: ChangeFilter,
  ) {
    this.log = log;
    this.options = options;
    this.settled = settled;
    this.skips = skips;
  }

  next(max: number): Delivery | undefined {
    const taken = this.log.take(max);
    if (!taken) return undefined;
    const { chunk, from, to } = taken;
    const slab = {
      bytes: chunk.bytes,
      starts: chunk.starts.subarray(from, to),
      ends: chunk.ends.subarray(from, to),
      terminator: LINE_BREAK,
    };
    const { epoch, log } = this;
    log.retain(taken);
    const batch = slabBatch(slab, new ChangeFields(chunk, from, this.options));
    const kept = this.keptRows(taken);
    let isRecycled = false;
    return {
      batch: kept ? batch.select(kept) : batch,
      commit: (dispositions) => this.settle(taken, epoch, firstNack(dispositions, kept)),
      unsafeRecycle: () => {
        if (isRecycled) return;
        isRecycled = true;
        log.recycle(taken);
      },
    };
  }

  /** Returns `undefined` if no row is skipped. */
  private keptRows({ chunk, from, to }: Taken): Uint32Array | undefined {
    const { skips } = this;
    if (!skips) return undefined;
    const kept: number[] = [];
    for (let row = from; row < to; row++)
      if (!skips(chunk.relations[chunk.relationOf[row]!]!, chunk.lsns[row]!)) kept.push(row - from);
    return kept.length === to - from ? undefined : Uint32Array.from(kept);
  }

  private settle(taken: Taken, epoch: number, nacked: number | undefined): Promise<void> {
    // An earlier nack has already rewound the log past these rows.
    if (epoch !== this.epoch) return DONE;
    const { log } = this;
    const hasNacked = nacked !== undefined;
    const to = hasNacked ? taken.from + nacked : taken.to;
    const before = log.confirmed;
    log.ack(taken, to);
    if (hasNacked) {
      this.epoch++;
      log.rewind();
    }
    return this.settled({ taken, to, hasNacked, hasMoved: log.confirmed !== before });
  }
}

function firstNack(
  dispositions: readonly Disposition[] | undefined,
  kept: Uint32Array | undefined,
): number | undefined {
  const index = dispositions?.findIndex(({ type }) => type === "nack") ?? -1;
  return index < 0 ? undefined : (kept?.[index] ?? index);
}
