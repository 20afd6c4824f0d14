import type { Arenas } from "./arenas.ts";
import { fuzzCsv } from "./csv-fuzz.ts";
import { fuzzField } from "./field-fuzz.ts";
import { Random } from "./random.ts";
import { fuzzRows } from "./rows-fuzz.ts";
import { fuzzSplit } from "./split-fuzz.ts";
import { fuzzText } from "./text-fuzz.ts";

/** Runs `inputs` random inputs, distributed among the loops. Throws on the first mismatch with a reference. */
export function runFuzz(inputs: number, seed: number, arenas: Arenas) {
  const random = new Random(seed);
  const engines = arenas.hasSimd ? (["simd", "js"] as const) : (["js"] as const);
  const csv = { inputs: 0, records: 0, ragged: 0, empty: 0, invalid: 0, backslash: 0, unterminated: 0, tooLong: 0 };
  const split = { inputs: 0, records: 0, oversize: 0 };
  const text = { inputs: 0, texts: 0, rejected: 0 };
  const rows = { inputs: 0, rows: 0, rejected: 0 };
  const field = { inputs: 0, objects: 0, found: 0, unsupported: 0 };
  for (let i = 0; i < inputs; i++) {
    const slot = i % 10;
    if (slot < 4) fuzzCsv(random, arenas, csv);
    else if (slot < 6) fuzzSplit(random, arenas, split);
    else if (slot < 7) fuzzText(random, engines, text);
    else if (slot < 9) fuzzRows(random, engines, rows);
    else fuzzField(random, engines, field);
  }
  return { csv, split, text, rows, field };
}
