/** Splits a data page of either version into its levels and its values. */
import type { CompressionCodec, Encoding, PageHeader } from "hyparquet";
import { decodeRuns, type Integers } from "./hybrid-runs.ts";
import type { PageLibrary } from "./page-library.ts";
import { LENGTH_BYTES, viewOf } from "./page-values.ts";

/** The levels of a field: how many fields on its path can be missing, and how many of them are repeated. */
export interface Depth {
  readonly definition: number;
  readonly repetition: number;
}

/** A data page whose values are still encoded. It has an entry for each value, null and empty list. */
export interface DataPage {
  readonly entries: number;
  /** Missing if the column is in no list, so that each entry is a row. */
  readonly repetitions: Integers | undefined;
  /** Missing if the column is required. */
  readonly definitions: Integers | undefined;
  readonly encoding: Encoding;
  /** Returns the encoded values. A page of version 2 decompresses them only then. */
  valueBytes(): Uint8Array;
}

/** Returns the number of entries, or of a dictionary's values. */
export function entriesOf(header: PageHeader): number | undefined {
  if (header.type === "DICTIONARY_PAGE") return header.dictionary_page_header?.num_values;
  if (header.type === "DATA_PAGE") return header.data_page_header?.num_values;
  return header.type === "DATA_PAGE_V2" ? header.data_page_header_v2?.num_values : undefined;
}

export function isDictionaryEncoding(encoding: Encoding | undefined): boolean {
  return encoding === "PLAIN_DICTIONARY" || encoding === "RLE_DICTIONARY";
}

export function splitPage(
  header: PageHeader,
  body: Uint8Array,
  depth: Depth,
  codec: CompressionCodec,
  library: PageLibrary,
): DataPage {
  const entries = entriesOf(header)!;
  const second = header.type === "DATA_PAGE_V2" ? header.data_page_header_v2 : undefined;
  let rest = second ? body : library.decompress(body, header.uncompressed_page_size, codec);

  const take = (size: number): Uint8Array => {
    if (!(size >= 0 && size <= rest.length)) throw new RangeError("the levels exceed their page");
    const taken = rest.subarray(0, size);
    rest = rest.subarray(size);
    return taken;
  };
  // Version 2 has the size of the levels in its header, and version 1 before them.
  const takeLevels = (max: number, statedSize: number | undefined): Integers | undefined => {
    const runs = take(statedSize ?? (max > 0 ? viewOf(take(LENGTH_BYTES)).getUint32(0, true) : 0));
    return max > 0 ? decodeRuns(runs, 32 - Math.clz32(max), entries) : undefined;
  };
  const repetitions = takeLevels(depth.repetition, second?.repetition_levels_byte_length);
  const definitions = takeLevels(depth.definition, second?.definition_levels_byte_length);

  const valueBytes = (): Uint8Array =>
    second?.is_compressed
      ? library.decompress(rest, header.uncompressed_page_size - (body.length - rest.length), codec)
      : rest;
  return { entries, repetitions, definitions, encoding: (second ?? header.data_page_header!).encoding, valueBytes };
}

/** Counts how many of the first `end` entries have a level. A column that stores no levels has only one. */
export function countLevel(levels: Integers | undefined, level: number, end: number): number {
  if (!levels) return end;

  let count = 0;
  for (let index = 0; index < end; index++) if (levels[index] === level) count++;
  return count;
}
