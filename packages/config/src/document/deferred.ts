import { substitute } from "./substitute.ts";

/** Private use characters delimit the index of a deferred reference. */
const OPEN = "\uE000";
const CLOSE = "\uE001";
const PLACEHOLDER = /\uE000(\d+)\uE001/g;
const REFERENCE = /\$\$|\$\{[A-Za-z_]\w*(?::-[^}\n]*)?\}/g;

/**
 * Source text in which `${…}` references are replaced by placeholders, so that an unquoted reference inside `{ … }`
 * parses as YAML. References are restored after parsing, so a variable cannot change the structure.
 */
export interface DeferredText {
  readonly text: string;
  /** Replaces placeholders with the original references. */
  restore(scalar: string): string;
  /** Maps an offset back to the original text. */
  origin(offset: number): number;
}

/** Defers the references that `lookup` resolves or that have a default. */
export function deferReferences(text: string, lookup: (name: string) => string | undefined): DeferredText {
  const references: string[] = [];
  const shifts: { readonly at: number; readonly shift: number }[] = [];
  let shift = 0;
  const replace = (written: string, at: number): string => {
    if (written === "$$" || substitute(written, lookup).unknown.length > 0) return written;
    const placeholder = `${OPEN}${references.length}${CLOSE}`;
    references.push(written);
    shift += written.length - placeholder.length;
    shifts.push({ at: at + written.length - shift, shift });
    return placeholder;
  };
  // Match each line only up to its last brace. Unclosed references would otherwise take quadratic time.
  let from = 0;
  const lines = text.split("\n").map((line) => {
    const end = line.lastIndexOf("}") + 1;
    const head = line.slice(0, end).replace(REFERENCE, (written: string, at: number) => replace(written, from + at));
    from += line.length + 1;
    return head + line.slice(end);
  });
  return {
    text: lines.join("\n"),
    restore: (scalar) => scalar.replace(PLACEHOLDER, (written, index) => references[Number(index)] ?? written),
    origin: (offset) => offset + (findShift(shifts, offset)?.shift ?? 0),
  };
}

/** Binary search for the last shift at or before an offset. */
function findShift<Shift extends { readonly at: number }>(shifts: readonly Shift[], offset: number): Shift | undefined {
  let low = 0;
  let high = shifts.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (shifts[middle]!.at <= offset) low = middle + 1;
    else high = middle;
  }
  return shifts[low - 1];
}
