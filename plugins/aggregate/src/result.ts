import { FieldKind, JsonEditor, type JsonPath, ROOT_NODE } from "@mqb/json";
import type { MessageBatch, Metadata } from "@mqb/sdk";
import { BatchEditor, type ByteSink, type PayloadWriter } from "@mqb/sdk/unstable";
import type { BatchResults, Entry } from "./aggregator.ts";

/** The output of a batch. */
export interface Result {
  readonly batch: MessageBatch;
  /** The original indexes of the messages in `batch`, or undefined if it has all. */
  readonly kept: Uint32Array | undefined;
  /** The removed messages, in ascending order. */
  readonly rejected: readonly { readonly index: number; readonly reason: string }[];
  /** The `into` paths of the first late message and the first with skipped entries. */
  readonly late: string | undefined;
  readonly skipped: string | undefined;
  /** Why entries were skipped, for the log. */
  readonly reasons: readonly string[];
  /** See `StageResult.unsafeRelease`. */
  readonly release: () => void;
}

const CLOSE = 0x7d;
const LATE = "mqb.aggregate.late";
const SKIPPED = "mqb.aggregate.skipped";

/** Writes the results into the payloads and leaves all other bytes unchanged. */
export class ResultWriter {
  private readonly entries: readonly Entry[];
  private readonly skips: boolean;
  /** One entry writes into the result of another. */
  private readonly overlap: boolean;
  private readonly batches = new BatchEditor();
  private readonly document = new JsonEditor();

  constructor(entries: readonly Entry[], onError: "drop" | "fail" | "skip") {
    this.entries = entries;
    this.skips = onError === "skip";
    this.overlap = entries.some((item) => entries.some((other) => item !== other && isInside(item.path, other.path)));
  }

  run(batchResults: BatchResults): Result {
    const { batch, reasons } = batchResults;
    const rejected: { index: number; reason: string }[] = [];
    const marks = new Map<number, readonly [string, string][]>();
    let [late, skipped]: (string | undefined)[] = [];
    const skipReasons: string[] = [];

    const write: PayloadWriter = (index, bytes, start, end, out) => {
      const reason = reasons[index];
      if (reason !== undefined && !this.skips) {
        rejected.push({ index, reason });
        return null;
      }

      if (this.hasOnlyNewFields(batchResults, index)) this.append(batchResults, index, bytes, start, end, out);
      else this.overwrite(batchResults, index, bytes.subarray(start, end), out);

      if (batchResults.late || reason !== undefined) {
        const pairs = this.marksOf(batchResults, index);
        late ??= pairs.find(([key]) => key === LATE)?.[1];
        skipped ??= pairs.find(([key]) => key === SKIPPED)?.[1];
        if (reason !== undefined) skipReasons.push(reason);
        if (pairs.length > 0) marks.set(index, pairs);
      }
      return undefined;
    };
    const withMarks = (index: number): Metadata | undefined =>
      marks.has(index) ? new Map([...batch.metadata(index), ...marks.get(index)!]) : undefined;

    const written = this.batches.run(batch, write, withMarks);
    this.document.clear();
    // The message is counted already, so it cannot be rejected alone.
    if (written.rejected?.[0]) throw written.rejected[0].error;

    const release = (): void => written.unsafeRelease?.();
    return { batch: written.batch, kept: written.origins, rejected, late, skipped, reasons: skipReasons, release };
  }

  /** Returns the metadata that names a message's late and skipped entries. */
  private marksOf({ late, to }: BatchResults, index: number): [string, string][] {
    const pairs: [string, string][] = [
      [LATE, this.names(index, (at) => late?.[at] === 1 && to[at]! > 0)],
      [SKIPPED, this.names(index, (at) => to[at] === 0)],
    ];
    return pairs.filter(([, entries]) => entries !== "");
  }

  /** Whether every entry has a result, and its top-level field is neither in the payload nor another entry's result. */
  private hasOnlyNewFields({ kinds, reasons }: BatchResults, index: number): boolean {
    const count = this.entries.length;
    for (let at = index * count; at < (index + 1) * count; at++) if (kinds[at] !== FieldKind.absent) return false;
    return reasons[index] === undefined && !this.overlap;
  }

  /** The results go directly before the closing brace, which ends the payload. */
  private append(
    { results, from, to }: BatchResults,
    index: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    out: ByteSink,
  ): void {
    const { document, entries } = this;
    while (bytes[end - 1] !== CLOSE) end--;

    document.extend(bytes, start, end, true);
    for (let e = 0, at = index * entries.length; e < entries.length; e++, at++)
      document.set(entries[e]!.path, results.bytes.subarray(from[at], to[at]));
    document.write(out);
  }

  /** Each result moves its top-level field to the end of the payload, as in mq-bridge. */
  private overwrite({ results, from, to }: BatchResults, index: number, payload: Uint8Array, out: ByteSink): void {
    const { document, entries } = this;
    let isSelected = false;

    for (let e = 0, at = index * entries.length; e < entries.length; e++, at++) {
      if (to[at] === 0) continue;

      // The editor ignores edits inside a value that it replaces, so overlapping results are written one after the other.
      if (!isSelected) document.locate(payload);
      else if (this.overlap) document.locate(document.toBuffer());
      isSelected = true;

      const { path } = entries[e]!;
      document.set(path, results.bytes.subarray(from[at], to[at]));
      document.moveToEnd(ROOT_NODE, path[0] as string);
    }

    if (isSelected) document.write(out);
    else out.put(payload);
  }

  private names(index: number, predicate: (at: number) => boolean): string {
    const first = index * this.entries.length;
    return this.entries
      .filter((_, e) => predicate(first + e))
      .map(({ into }) => into)
      .join(",");
  }
}

function isInside(path: JsonPath, other: JsonPath): boolean {
  return path.length >= other.length && other.every((step, at) => step === path[at]);
}
