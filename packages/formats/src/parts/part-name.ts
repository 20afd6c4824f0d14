import { CODEC_SUFFIX } from "@mqb/codecs";
import type { Packing } from "../packing.ts";
import { pad } from "./position.ts";

/** The inclusive, contiguous range of source positions in one part. */
export interface PartRange {
  readonly topic: string;
  readonly partition: number;
  readonly start: bigint;
  readonly end: bigint;
}

const NAME = /^part-(.+)-(\d{1,10})-(\d{1,20})-(\d{1,20})\.[a-z0-9.]+$/i;

/**
 * Formats a part name. Numbers are padded so that names sort by position. `extension` has no leading dot: `jsonl.gz`.
 */
export function partName(range: PartRange, extension: string): string {
  return `part-${range.topic}-${pad(range.partition, 10)}-${pad(range.start, 20)}-${pad(range.end, 20)}.${extension}`;
}

/** Parses a part name, with or without padding. Returns undefined for other names. */
export function parsePartName(name: string): PartRange | undefined {
  const match = NAME.exec(name);
  if (!match) return undefined;
  const range = {
    topic: match[1]!,
    partition: Number(match[2]),
    start: BigInt(match[3]!),
    end: BigInt(match[4]!),
  };
  return range.start <= range.end ? range : undefined;
}

/** Combines the extensions of the format, the codec and encryption (`.enc`). */
export function partExtension(format: string, { compression, cipher }: Packing): string {
  const records = { raw: "bin", csv: "csv", parquet: "parquet", json_array: "json" }[format] ?? "jsonl";
  return `${records}${compression ? CODEC_SUFFIX[compression] : ""}${cipher ? ".enc" : ""}`;
}
