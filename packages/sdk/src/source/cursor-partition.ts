import type { OffsetRange, SourcePartition, StoredOffsets } from "@mqb/core/plugin";
import type { Checkpointer } from "../state/checkpointer.ts";

/**
 * A cursor with a checkpoint, for the sinks that store positions. Only what the checkpoint holds counts as settled, so a
 * checkpoint that is behind a sink has been reset.
 */
export class CursorPartition implements SourcePartition {
  readonly id: string;
  /** See `CursorReader.offsetAfter`. Without it, the partition only fences former leaders. */
  offsetAfter: ((position: string) => bigint) | undefined;
  private readonly checkpointer: Checkpointer;

  constructor(id: string, checkpointer: Checkpointer) {
    this.id = id;
    this.checkpointer = checkpointer;
  }

  get settled(): OffsetRange | undefined {
    const { saved } = this.checkpointer;
    return saved === undefined || !this.offsetAfter ? undefined : { from: 0n, to: this.offsetAfter(saved) };
  }

  async compare({ settledEnd }: StoredOffsets): Promise<"same" | "reset"> {
    // The checkpoint of a former leader is behind too.
    await this.checkpointer.renewLease();
    return settledEnd !== undefined && (this.settled?.to ?? 0n) < settledEnd ? "reset" : "same";
  }
}
