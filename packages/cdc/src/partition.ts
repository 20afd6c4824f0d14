import type { OffsetRange, SourcePartition } from "@mqb/sdk";
import type { BatchPositions, StoredOffsets } from "@mqb/sdk/unstable";
import { sourceTableName } from "@mqb/sql/unstable";
import { type ChangeChunk, TRUNCATE } from "./chunk.ts";

/** The number of a change within its transaction takes the lowest bits of an offset. */
const ORDINAL_BITS = 40n;

/** The log of a change source, for the sinks that store positions. It spans all streams of one opened source. */
export class LogPartition implements SourcePartition {
  readonly id: string;
  incarnation: string;
  settled: OffsetRange | undefined;
  private readonly endOfLog: () => Promise<bigint>;
  /** The first offset of the current stream. */
  private start: bigint | undefined;

  constructor(id: string, incarnation: string, endOfLog: () => Promise<bigint>) {
    this.id = id;
    this.incarnation = incarnation;
    this.endOfLog = endOfLog;
  }

  /** A server that was restored from a backup uses the positions beyond its log's end again. */
  async compare({ end }: StoredOffsets): Promise<"same" | "reset"> {
    return (end - 1n) >> ORDINAL_BITS > (await this.endOfLog()) ? "reset" : "same";
  }

  beginStream(): void {
    this.start = this.settled = undefined;
  }

  /** Returns the positions of a delivery that starts at the row `from`. */
  deliver(chunk: ChangeChunk, from: number): BatchPositions {
    this.start ??= offsetAt(chunk, from);
    const names = chunk.relations.map(sourceTableName);
    return (index) => {
      const row = from + index;
      const relation = chunk.relationOf[row]!;
      // Rows without a key cannot overwrite each other, and would be duplicated if they were applied again.
      const isOrdered = chunk.relations[relation]!.keyColumns.length > 0 || chunk.operations[row] === TRUNCATE;
      const previous = row > 0 ? offsetAt(chunk, row - 1) : undefined;
      return {
        partition: this,
        offset: offsetAt(chunk, row),
        previous,
        table: isOrdered ? names[relation] : undefined,
      };
    };
  }

  /** Records the last row of the acked prefix. */
  ack(chunk: ChangeChunk, row: number): void {
    this.settled = { from: this.start!, to: offsetAt(chunk, row) + 1n };
  }
}

/** The rows of one copy of a table, numbered so that a sink can recognize those that are redelivered after a nack. */
export class CopyPartition implements SourcePartition {
  readonly id = "copy";
  readonly isTransient = true;
  settled: OffsetRange | undefined;

  deliver({ base }: ChangeChunk, from: number): BatchPositions {
    return (index) => ({ partition: this, offset: BigInt(base + from + index) });
  }

  ack({ base }: ChangeChunk, row: number): void {
    this.settled = { from: 0n, to: BigInt(base + row + 1) };
  }
}

function offsetAt({ lsns, ordinals }: ChangeChunk, row: number): bigint {
  return (lsns[row]! << ORDINAL_BITS) + BigInt(ordinals[row]!);
}
