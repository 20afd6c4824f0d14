import { readCsvRecords } from "../src/csv-records.ts";
import type { CsvSlab } from "../src/csv-slab.ts";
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

export type CsvOptions = Omit<CsvToJsonOptions, "columns">;

/** Takes the columns from the first record, and reads the rest of the pieces as rows. */
export function readWithHeader(
  options: CsvOptions,
  pieces: readonly Buffer[],
  max?: number,
): { slabs: CsvSlab[]; failure: RecordError | undefined } {
  const whole = Buffer.concat(pieces);
  const [header] = readCsvRecords(whole, options, true);
  const { cells, end } = header!;
  const line = whole.toString("latin1", 0, end).split("\n").length;
  const reader = new CsvToJson({ ...options, columns: cells.map((cell) => cell.value), offset: end, line });
  let at = 0;
  const rest = pieces.map((piece) => {
    const from = Math.max(0, end - at);
    at += piece.length;
    return piece.subarray(from);
  });
  return readAll(reader, rest, max);
}

/** Converts CSV to JSON lines. Without `columns`, the first record names them. */
export function csvLines(text: string | Buffer, options: Partial<CsvToJsonOptions> = {}): string[] {
  const { columns } = options;
  const pieces = [Buffer.from(text)];
  const { slabs, failure } = columns
    ? readAll(new CsvToJson({ ...options, columns }), pieces)
    : readWithHeader(options, pieces);
  if (failure !== undefined) throw failure;
  return slabs.flatMap(recordsOf);
}
