import type { Logger, MessageBatch, OpenContext, SourcePartition, SourcePosition } from "@mqb/core/plugin";
import { Coverage } from "./coverage.ts";

/** The stored text of each of `BatchCoverage.ids`, by index, or `undefined` where there is none. */
export type CoverageTexts = readonly (string | undefined)[];

/** The positions of one batch. */
export interface BatchCoverage {
  /** The ids of its partitions, sorted, so that locks which are taken in this order cannot deadlock. */
  readonly ids: readonly string[];
  /** Whether a redelivery of the message is recognized. One without a position, or with a transient one, is always new. */
  hasPosition(index: number): boolean;
  /**
   * Compares the batch with what is stored. After a conflict or a rollback, call it again with the texts that are stored then.
   * @throws The error of a source that cannot be asked for its state, or one of `storeErrors`.
   */
  check(stored: CoverageTexts): Promise<CheckedBatch>;
}

/** One attempt to apply a batch. */
export interface CheckedBatch {
  /** 1 for each message that must not be applied. `undefined` if all are new. */
  readonly covered: Uint8Array | undefined;
  /**
   * Returns the texts to store atomically with the step's state, or `undefined` where the stored one stays. Call it once.
   * @param isApplied Asked for each new message. One that was rejected or nacked stays new until the source has acked it.
   */
  texts(isApplied: (index: number) => boolean): CoverageTexts;
}

/** The messages of a batch that belong to one partition. */
interface Group {
  /** The latest assignment, since a buffer can join the messages of two. */
  partition: SourcePartition;
  readonly indices: number[];
}

type Positions = (SourcePosition | undefined)[];

/**
 * Lets a step with `MessageEffects.storesPositions` apply each message once. The step stores a text for each partition.
 *
 * Nobody is fenced, so the write must fail if one of the texts has changed since it was read, or hold a lock on them. The
 * first process to store a message then wins. A stream that was recreated or reset is treated as a new one.
 *
 * @example
 * const positions = coverage.of(batch);
 * const checked = await positions.check(await read(positions.ids));
 * const rejected = apply(batch, checked.covered);
 * await write(positions.ids, checked.texts((index) => !rejected.has(index)));
 */
export class StepCoverage {
  private readonly log: Logger;
  /** The latest assignment of each partition that the source has confirmed to be the stored stream. */
  private readonly confirmed = new Map<string, SourcePartition>();
  /** The text that an assignment found to be obsolete. It remains stored until a write succeeds. */
  private readonly obsolete = new WeakMap<SourcePartition, string>();

  constructor(log: Logger) {
    this.log = log;
  }

  /** Returns `undefined` if the positions do not reach the step. */
  static open({ acks, path, log }: Pick<OpenContext, "acks" | "path" | "log">): StepCoverage | undefined {
    return acks.positionLink?.steps?.has(path) ? new StepCoverage(log) : undefined;
  }

  of(batch: Pick<MessageBatch, "length" | "positions">): BatchCoverage {
    const positions: Positions = [];
    const groups = new Map<string, Group>();
    let group: Group | undefined;
    for (let index = 0; batch.positions && index < batch.length; index++) {
      const position = batch.positions(index);
      const isStorable = position !== undefined && !position.partition.isTransient;
      positions.push(isStorable ? position : undefined);
      if (!isStorable) continue;

      const { partition } = position;
      if (group?.partition !== partition) {
        group = groups.get(partition.id) ?? { partition, indices: [] };
        groups.set(partition.id, group);
        if (!isSameStream(group.partition, partition))
          for (const earlier of group.indices.splice(0)) positions[earlier] = undefined;
        group.partition = partition;
      }
      group.indices.push(index);
    }
    return this.batchOf(positions, [...groups.values()]);
  }

  /**
   * An empty batch of the partitions that were seen, whose texts have the final acked prefixes. Try to store them after the
   * source has closed, because otherwise a later reset of the source can go unnoticed.
   */
  atClose(): BatchCoverage {
    const groups = Array.from(this.confirmed.values(), (partition) => ({ partition, indices: [] }));
    return this.batchOf([], groups);
  }

  private batchOf(positions: Positions, groups: Group[]): BatchCoverage {
    groups.sort((a, b) => (a.partition.id < b.partition.id ? -1 : 1));
    return {
      ids: groups.map(({ partition }) => partition.id),
      hasPosition: (index) => positions[index] !== undefined,
      check: async (stored) => {
        const coverages = await Promise.all(groups.map((group, i) => this.load(group, positions, stored[i])));
        const covered = findCovered(groups, coverages, positions);
        const textOf = ({ indices }: Group, i: number, isApplied: (index: number) => boolean) => {
          const coverage = coverages[i]!;
          // At close, the text may belong to a later stream.
          if (indices.length === 0 && !coverage.offsets) return undefined;
          for (const index of indices)
            if (!covered?.[index] && isApplied(index)) coverage.add(positions[index]!, undefined);
          const text = coverage.serialize();
          return text === stored[i] ? undefined : text;
        };
        return { covered, texts: (isApplied) => groups.map((group, i) => textOf(group, i, isApplied)) };
      },
    };
  }

  /** Parses a stored text, or ignores it if it describes other messages than the partition has now. */
  private async load({ partition, indices }: Group, positions: Positions, text: string | undefined): Promise<Coverage> {
    const coverage = new Coverage(partition, text);
    if (indices.length === 0) return coverage;

    const isConfirmed = this.confirmed.get(partition.id) === partition;
    if (isConfirmed || text === undefined || this.obsolete.get(partition) !== text) {
      let evidence = coverage.isReplaced ? "has a new id" : undefined;
      if (!isConfirmed) evidence ??= await compare(partition, coverage);
      if (indices.some((index) => coverage.contradicts(positions[index]!)))
        evidence ??= "has newer messages at stored offsets";
      if (evidence === undefined) {
        this.confirmed.set(partition.id, partition);
        return coverage;
      }
      this.log.warn(`${partition.id} ${evidence}, so its messages are counted as new ones`);
      this.confirmed.delete(partition.id);
      this.obsolete.set(partition, text!);
    }
    return new Coverage(partition, undefined);
  }
}

/** Asks the source whether its stream was reset or replaced, and returns the evidence if it was. */
async function compare(partition: SourcePartition, { offsets }: Coverage): Promise<string | undefined> {
  const relation = offsets && !partition.isShared ? await partition.compare?.(offsets) : undefined;
  if (relation === "reset") return "has been moved back";
  return relation === "replaced" ? "ends before the stored position" : undefined;
}

/** Marks the messages that are stored, or that occur earlier in the same batch. */
function findCovered(groups: Group[], coverages: Coverage[], positions: Positions): Uint8Array | undefined {
  let covered: Uint8Array | undefined;
  for (const [i, { partition, indices }] of groups.entries()) {
    const coverage = coverages[i]!;
    const ascends = indices.every(
      (index, n) => n === 0 || positions[indices[n - 1]!]!.offset < positions[index]!.offset,
    );
    const earlier = ascends ? undefined : new Coverage(partition, undefined);
    for (const index of indices) {
      const position = positions[index]!;
      if (coverage.has(position, undefined) || earlier?.has(position, undefined))
        (covered ??= new Uint8Array(positions.length))[index] = 1;
      else earlier?.add(position, undefined);
    }
  }
  return covered;
}

function isSameStream(a: SourcePartition, b: SourcePartition): boolean {
  return a.streamId === b.streamId && a.incarnation === b.incarnation;
}
