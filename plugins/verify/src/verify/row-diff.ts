import { appendFileSync, createReadStream, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { crc32 } from "node:zlib";

const PARTITION_BITS = 6;
/** Each level of partitioning uses other bits of a 32-bit hash. */
const MAX_DEPTH = 5;
const ENTRY_OVERHEAD_BYTES = 100;

/** The rows with one key that have no equal row on the other side. */
export interface Unmatched {
  readonly key: string;
  readonly source: Side;
  readonly target: Side;
}

interface Side {
  count: number;
  values?: string;
}

/**
 * The difference of two multisets of rows, which may arrive in any order. Equal rows cancel each other in memory.
 * Beyond `maxBytes`, the remaining rows are partitioned by key into temporary files, which are then compared one by one.
 */
export class RowDiff {
  private readonly maxBytes: number;
  private readonly depth: number;
  /** Source count minus target count, by `key TAB values`. */
  private counts = new Map<string, number>();
  private bytes = 0;
  private directory: string | undefined;
  private readonly files = new Set<string>();

  constructor(maxBytes: number, depth = 0) {
    this.maxBytes = maxBytes;
    this.depth = depth;
  }

  /**
   * @param key Contains no tab or line break, and neither does `values`.
   * @param count Positive for the source, negative for the target.
   */
  add(key: string, values: string, count: number): void {
    const row = `${key}\t${values}`;
    const before = this.counts.get(row);
    const after = (before ?? 0) + count;
    if (after === 0) this.counts.delete(row);
    else this.counts.set(row, after);
    if (before === undefined || after === 0) this.bytes += (after === 0 ? -1 : 1) * (row.length + ENTRY_OVERHEAD_BYTES);
    if (this.bytes > this.maxBytes && this.depth < MAX_DEPTH) this.spill();
  }

  async *unmatched(): AsyncGenerator<Unmatched> {
    if (this.directory === undefined) return yield* this.groupByKey();
    this.spill();
    for (const file of this.files) {
      const partition = new RowDiff(this.maxBytes, this.depth + 1);
      try {
        for await (const line of createInterface({ input: createReadStream(file) })) {
          const [count, key, values] = line.split("\t");
          partition.add(key!, values!, Number(count));
        }
        yield* partition.unmatched();
      } finally {
        partition.dispose();
      }
    }
  }

  dispose(): void {
    if (this.directory !== undefined) rmSync(this.directory, { recursive: true, force: true });
  }

  private groupByKey(): Iterable<Unmatched> {
    const groups = new Map<string, Unmatched>();
    for (const [row, count] of this.counts) {
      const [key = "", values = ""] = row.split("\t");
      const group: Unmatched = groups.get(key) ?? { key, source: { count: 0 }, target: { count: 0 } };
      const side = count > 0 ? group.source : group.target;
      side.count += Math.abs(count);
      side.values = values;
      groups.set(key, group);
    }
    return groups.values();
  }

  private spill(): void {
    const directory = (this.directory ??= mkdtempSync(join(tmpdir(), "mqb-verify-")));
    const partitions = Array.from({ length: 1 << PARTITION_BITS }, (): string[] => []);
    for (const [row, count] of this.counts) {
      const hash = crc32(row.slice(0, row.indexOf("\t"))) >>> (PARTITION_BITS * this.depth);
      partitions[hash % partitions.length]!.push(`${count}\t${row}\n`);
    }
    for (const [index, lines] of partitions.entries()) {
      if (lines.length === 0) continue;
      const file = join(directory, String(index));
      appendFileSync(file, lines.join(""));
      this.files.add(file);
    }
    this.counts = new Map();
    this.bytes = 0;
  }
}
