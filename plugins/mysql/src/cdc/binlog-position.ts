const MAX_OFFSET = 0xffff_ffffn;

/** A position in the binary log as a number that only grows: the file's number, and the byte in it. */
export function toPosition(file: number, byte: number): bigint {
  return (BigInt(file) << 32n) | BigInt(byte);
}

export function fileOf(position: bigint): number {
  return Number(position >> 32n);
}

export function byteOf(position: bigint): number {
  return Number(position & MAX_OFFSET);
}

/** The name of a log file without its number, and the number. Undefined for anything else. */
export function parseFile(name: string): { readonly base: string; readonly number: number } | undefined {
  const [, base, digits] = /^(.+)\.(\d{1,10})$/s.exec(name) ?? [];
  return base === undefined ? undefined : { base, number: Number(digits) };
}

export function fileName(base: string, number: number): string {
  return `${base}.${String(number).padStart(6, "0")}`;
}

/** As people and stores have it: `binlog.000012:3456`. */
export function formatPosition(base: string, position: bigint): string {
  return `${fileName(base, fileOf(position))}:${byteOf(position)}`;
}

/** Undefined for what is none. */
export function parsePosition(text: string): { readonly base: string; readonly position: bigint } | undefined {
  const [, name, digits] = /^(.+):(\d{1,10})$/s.exec(text) ?? [];
  const file = name === undefined ? undefined : parseFile(name);
  const byte = Number(digits);
  // Before 4 there is only the mark of the file.
  if (!file || byte < 4 || byte > Number(MAX_OFFSET)) return undefined;
  return { base: file.base, position: toPosition(file.number, byte) };
}
