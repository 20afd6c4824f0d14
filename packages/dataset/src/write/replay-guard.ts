import {
  DEDUPLICATED,
  errors,
  type MessageBatch,
  type Outcome,
  type SourcePartition,
  type SourcePosition,
} from "@mqb/sdk";
import { Coverage } from "@mqb/sdk/unstable";
import type { CommitLog, CoverageChanges } from "./commit-log.ts";
import type { Output } from "./output.ts";

export type Positions = readonly (SourcePosition | undefined)[];

/** One partition of the source, across its assignments. */
interface Stream {
  readonly name: string;
  readonly incarnation: string | undefined;
  /** The latest assignment. */
  partition: SourcePartition;
  /** The result of `CommitLog.coverageOf`. */
  stored: Coverage;
  /** The messages in the open files. */
  held: Coverage | undefined;
}

/**
 * Skips the messages that are in a completed or an open file.
 *
 * The stored positions are loaded for each new assignment and with each commit, so another process may have stored more. A
 * commit therefore fails if it has a message that is stored by then: the first process to commit a message wins.
 */
export class ReplayGuard {
  private readonly output: Output;
  private readonly log: CommitLog;
  private readonly streams = new Map<string, Stream>();
  private readonly assignments = new WeakSet<SourcePartition>();
  private hasSkipped = false;

  constructor(output: Output, log: CommitLog) {
    this.output = output;
    this.log = log;
  }

  /** Whether the open files have a message with a position. */
  get isHolding(): boolean {
    return [...this.streams.values()].some(({ held }) => held);
  }

  /**
   * Sets the outcomes of the messages that must not be written, and returns the positions of the batch.
   * @param completeFiles Commits the open files.
   */
  async skip(batch: MessageBatch, outcomes: Outcome[], completeFiles: () => Promise<void>): Promise<Positions> {
    const positions: (SourcePosition | undefined)[] = [];
    const partitions = new Set<SourcePartition>();
    for (let index = 0; batch.positions && index < batch.length; index++) {
      const position = batch.positions(index);
      const isStorable = position !== undefined && !position.partition.isTransient;
      positions.push(isStorable ? position : undefined);
      if (isStorable) partitions.add(position.partition);
    }
    const unknown = [...partitions].filter((partition) => !this.isKnown(partition));
    if (unknown.length > 0) {
      // The former owner of a partition must not keep its messages from the next one.
      if (unknown.some(({ id }) => this.streams.has(id))) await completeFiles();
      await this.log.refresh(this.output.closing);
      for (const partition of unknown) await this.assign(partition);
      this.reload();
    }
    for (const position of positions) {
      const stream = position && this.streams.get(position.partition.id)!;
      if (stream?.stored.contradicts(position!)) await this.reset(stream, "has newer messages at stored offsets");
    }
    for (const [index, position] of positions.entries()) {
      if (!position) continue;
      const { stored, held } = this.streams.get(position.partition.id)!;
      if (!stored.has(position, undefined) && !held?.has(position, undefined)) continue;
      outcomes[index] = DEDUPLICATED;
      this.logSkip(batch, index, position);
    }
    return positions;
  }

  /** Records that the messages at these indices are in an open file. */
  hold(positions: Positions, indices: Uint32Array): void {
    for (const index of indices) {
      const position = positions[index];
      if (!position) continue;
      const stream = this.streams.get(position.partition.id)!;
      (stream.held ??= new Coverage(stream.partition, undefined)).add(position, undefined);
    }
  }

  /**
   * Returns the positions to store with the open files.
   * @throws A `connection` error if another process has stored one of their messages.
   */
  changes(): CoverageChanges {
    const changes: Record<string, string> = {};
    for (const { name, partition, incarnation, held } of this.streams.values()) {
      if (!held || partition.incarnation !== incarnation) continue;
      const coverage = new Coverage(partition, this.log.coverageOf(name));
      if (coverage.overlaps(held)) {
        const reason = `another process has written messages of ${partition.id}, so the open files are written again without them`;
        throw errors.UNAVAILABLE({ target: this.output.target, reason });
      }
      coverage.merge(held);
      changes[name] = coverage.serialize();
    }
    return changes;
  }

  /** Called when the open files are committed or discarded. */
  release(): void {
    for (const stream of this.streams.values()) stream.held = undefined;
    this.reload();
  }

  /** Stores the acked prefixes, without which a later reset of the source could go unnoticed. */
  async storeSettled(signal: AbortSignal): Promise<void> {
    const change = (): CoverageChanges => {
      const changes: Record<string, string> = {};
      for (const { name, partition, incarnation } of this.streams.values()) {
        const coverage = new Coverage(partition, this.log.coverageOf(name));
        if (coverage.offsets && partition.incarnation === incarnation) changes[name] = coverage.serialize();
      }
      return changes;
    };
    if (this.streams.size > 0) await this.log.commit([], change, signal);
  }

  private isKnown(partition: SourcePartition): boolean {
    return this.assignments.has(partition) && this.streams.get(partition.id)!.incarnation === partition.incarnation;
  }

  private async assign(partition: SourcePartition): Promise<void> {
    const { context, prefix, root, extension } = this.output;
    // Other outputs may write other messages of the same stream below this root.
    const name = `${context.route} ${context.path} ${prefix.slice(root.length)}*.${extension} ${partition.id}`;
    const stored = new Coverage(partition, this.log.coverageOf(name));
    const stream = { name, partition, incarnation: partition.incarnation, stored, held: undefined };
    const relation = stored.offsets && !partition.isShared ? await partition.compare?.(stored.offsets) : undefined;
    if (stored.isReplaced) await this.reset(stream, "has a new id");
    if (relation === "reset") await this.reset(stream, "has been moved back");
    if (relation === "replaced") await this.reset(stream, "ends before the stored position");
    this.streams.set(partition.id, stream);
    this.assignments.add(partition);
  }

  /** Files only accumulate, so the messages of another stream with the same name can follow those of the first. */
  private async reset(stream: Stream, evidence: string): Promise<void> {
    const { context, target, closing } = this.output;
    context.log.warn(`${stream.partition.id} ${evidence}, so ${target} treats it as a new stream and skips nothing`);
    await this.log.commit([], () => ({ [stream.name]: null }), closing);
    stream.stored = new Coverage(stream.partition, undefined);
  }

  private reload(): void {
    for (const stream of this.streams.values())
      stream.stored = new Coverage(stream.partition, this.log.coverageOf(stream.name));
  }

  private logSkip(batch: MessageBatch, index: number, { offset }: SourcePosition): void {
    if (this.hasSkipped) return;
    this.hasSkipped = true;
    const { context, target } = this.output;
    const record = batch.locate?.(index) ?? `offset ${offset}`;
    context.log.warn(
      `skipping redelivered messages from ${record} on, because ${target} has them. This is expected after a crash; to write them again, stop the route and delete ${this.log.file.key.slice(this.output.root.length)} there`,
    );
  }
}
