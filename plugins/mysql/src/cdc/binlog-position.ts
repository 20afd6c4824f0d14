import { type ChangeNames, changeNames } from "@mqb/cdc";

const MAX_OFFSET = 0xffff_ffffn;

/** Encodes a file number and an offset as one increasing number. */
export function toPosition(file: number, byte: number): bigint {
  return (BigInt(file) << 32n) | BigInt(byte);
}

export function fileOf(position: bigint): number {
  return Number(position >> 32n);
}

export function byteOf(position: bigint): number {
  return Number(position & MAX_OFFSET);
}

/** Splits a log file name such as `binlog.000012`. */
export function parseFile(name: string): { readonly base: string; readonly number: number } | undefined {
  const [, base, digits] = /^(.+)\.(\d{1,10})$/s.exec(name) ?? [];
  return base === undefined ? undefined : { base, number: Number(digits) };
}

export function fileName(base: string, number: number): string {
  return `${base}.${String(number).padStart(6, "0")}`;
}

/** Formats a position as `binlog.000012:3456`. */
export function formatPosition(base: string, position: bigint): string {
  return `${fileName(base, fileOf(position))}:${byteOf(position)}`;
}

export function parsePosition(text: string): { readonly base: string; readonly position: bigint } | undefined {
  const [, name, digits] = /^(.+):(\d{1,10})$/s.exec(text) ?? [];
  const file = name === undefined ? undefined : parseFile(name);
  const byte = Number(digits);
  // The first four bytes of a file are its magic number.
  if (!file || byte < 4 || byte > Number(MAX_OFFSET)) return undefined;
  return { base: file.base, position: toPosition(file.number, byte) };
}

/** @param base The log file name without its number. */
export function metadataNames(base: string): ChangeNames {
  return changeNames("mysql", "position", "source", (position) => formatPosition(base, position));
}

/** The size of the log after a position, given the sizes of its files by number. */
export function bytesAfter(files: ReadonlyMap<number, number>, position: bigint): number {
  let bytes = 0;
  for (const [file, size] of files)
    if (file > fileOf(position)) bytes += size;
    else if (file === fileOf(position)) bytes += Math.max(0, size - byteOf(position));
  return bytes;
}
