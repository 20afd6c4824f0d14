import { CsvToJson, type CsvToJsonOptions } from "../src/csv-to-json.ts";
import type { Engine } from "../src/engine.ts";
import type { Ranges } from "../src/ranges.ts";
import { isRecordError, type RecordError, type RecordReader, type RecordSlab } from "../src/records.ts";

/** Every behavior is tested on both engines. `simd` throws if WebAssembly is unavailable. */
export const ENGINES: readonly Engine[] = ["simd", "js"];

/** Encodes a string as Latin-1, one byte per character. */
export function bytes(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

export function texts(...items: readonly string[]): Ranges {
  const parts = items.map((item) => Buffer.from(item));
  const ends = Uint32Array.from(
    parts,
    (
      (at) => (part: Buffer) =>
        (at += part.length + 1) - 1
    )(0),
  );
  const starts = Uint32Array.from(ends, (end, i) => end - parts[i]!.length);
  return {
    bytes: Buffer.concat(parts.flatMap((part) => [part, Buffer.from("\n")])),
    starts,
    ends,
    count: items.length,
  };
}

export function recordsOf(slab: RecordSlab): string[] {
  return Array.from(slab.starts, (start, i) => slab.bytes.toString("utf8", start, slab.ends[i]));
}

/** Feeds all pieces and collects the slabs and the error, if any. */
export function readAll<S extends RecordSlab>(
  reader: RecordReader<S>,
  pieces: readonly Buffer[],
  max = 1024,
): { slabs: S[]; failure: RecordError | undefined } {
  const slabs: S[] = [];
  const take = (): void => {
    for (let slab = reader.take(max); slab !== undefined; slab = reader.take(max)) slabs.push(slab);
  };
  try {
    for (const piece of pieces) {
      reader.feed(piece);
      take();
    }
    reader.end();
    take();
  } catch (error) {
    if (!isRecordError(error)) throw error;
    return { slabs, failure: error };
  }
  return { slabs, failure: undefined };
}

/** Converts UTF-8 CSV to JSON lines. */
export function csvLines(text: string | Buffer, options: CsvToJsonOptions = {}): string[] {
  const { slabs, failure } = readAll(new CsvToJson(options), [Buffer.from(text)]);
  if (failure !== undefined) throw failure;
  return slabs.flatMap(recordsOf);
}
