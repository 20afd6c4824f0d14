/**
 * The byte loops over one memory. Each takes addresses and counts and returns a count; other results are written to
 * `RES` (layout.ts). The JavaScript implementations in `loops/` document their contracts.
 */
export interface Loops {
  /** Converts records to JSON lines; see loops/csv.ts. Returns the number of records. */
  csv(inp: number, inEnd: number, out: number, outLimit: number, slot: number, max: number, final: number): number;
  /** Finds records in bytes; see loops/split.ts. Returns the number of records. */
  split(inp: number, inEnd: number, slot: number, max: number): number;
  /**
   * Escapes (`mode` 0), unescapes (1), copies (2) or base64-encodes (3) ranges; see loops/text.ts. Returns the number
   * of ranges processed.
   */
  text(mode: number, count: number, slots: number, out: number, outLimit: number): number;
  /** Writes JSON objects as CSV rows; see loops/rows.ts. Returns the number of objects processed. */
  rows(count: number, slots: number, out: number, outLimit: number): number;
  /** Concatenates pieces of two buffers; see pieces.ts. Returns the end address. WebAssembly only. */
  pieces?(count: number, list: number, source: number, text: number, out: number): number;
  /** Finds fields in many documents; see field-rows.ts. Returns the number of non-objects. WebAssembly only. */
  fields?(
    count: number,
    slots: number,
    table: number,
    width: number,
    numbers: number,
    numberCount: number,
    out: number,
    shift: number,
    scratch: number,
  ): number;
}
