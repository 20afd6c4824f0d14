import assert from "node:assert/strict";
import { readCsvRecords } from "../../src/csv-records.ts";
import { CsvToJson, type CsvToJsonOptions } from "../../src/csv-to-json.ts";
import { isRecordError, type RecordError } from "../../src/records.ts";
import type { Arenas } from "./arenas.ts";
import { type ReferenceCsv, type ReferenceResult, referenceCsv } from "./csv-reference.ts";
import type { Random } from "./random.ts";

export interface CsvCounts {
  inputs: number;
  records: number;
  ragged: number;
  empty: number;
  invalid: number;
  backslash: number;
  unterminated: number;
  tooLong: number;
}

const COLUMNS = [
  ["id"],
  ["a", "b"],
  ["id", "customer", "email"],
  ['k"q', "a very long name of a column, longer than sixteen bytes", "é", "\\", "__proto__"],
  ["a", "b", "c", "d", "e", "f", "g"],
];
const WORDS = [
  "a",
  "bc",
  "x",
  "1",
  "2.5",
  "é",
  "漢",
  "😀",
  " ",
  "\t",
  "\x01",
  "\x1f",
  "\x7f",
  "\\",
  "\u2028",
  "\b",
  "\f",
  "\0",
]
  .concat(["hello world, this is a long clean run of text to pass", "0123456789abcdef", "#", "|", ";"])
  .map((word) => Buffer.from(word).toString("latin1"));
/** Sequences that are not UTF-8: truncated, overlong, a surrogate, out of range, a lone continuation. */
const INVALID_UTF8 = [
  "\xff",
  "\xc3",
  "\xe4\xb8",
  "\xf0\x9f\x98",
  "\xc0\xaf",
  "\xed\xa0\x80",
  "\xf5\x80\x80\x80",
  "\x80",
  "\xff".repeat(70),
];

/** Converts one random input with both engines and compares the results with the reference. */
export function fuzzCsv(random: Random, arenas: Arenas, counts: CsvCounts): void {
  const reference = dialect(random);
  const hasInvalidUtf8 = random.chance(0.2);
  const bytes = Buffer.from(text(random, reference, hasInvalidUtf8), "latin1");
  const expected = referenceCsv(bytes, reference);
  const listRagged = random.chance(0.5);
  const options: CsvToJsonOptions = {
    separator: reference.separator.charCodeAt(0),
    quote: reference.quote === undefined ? null : reference.quote.charCodeAt(0),
    delimiter: Buffer.from(reference.delimiter, "latin1"),
    columns: reference.columns,
    ...reference.rules,
    shortRows: reference.short,
    listRagged,
    maxFieldBytes: reference.maxField,
    maxRecordBytes: reference.maxRecord,
    ...(reference.escape === undefined ? {} : { escape: reference.escape.charCodeAt(0) }),
    ...(reference.nullMarker === undefined ? {} : { nullMarker: reference.nullMarker }),
  };
  const pieces = randomChunks(random, bytes);
  for (const simd of arenas.hasSimd ? [true, false] : [false]) {
    const arena = random.chance(0.6) ? arenas.small(simd, random) : arenas.get(simd, {});
    try {
      const actual = convert(new CsvToJson(options, arena), random, pieces, listRagged);
      compare(actual, expected, bytes, reference.columns.length, listRagged);
      if (!simd) compareRecords(bytes, options, expected);
    } catch (error) {
      const input = { simd, reference, listRagged, pieces: pieces.map((piece) => piece.toString("latin1")) };
      throw new Error(`Differs from the reference: ${JSON.stringify(input)}`, { cause: error });
    }
  }
  counts.inputs++;
  counts.records += expected.records.length;
  counts.ragged += expected.records.filter((record) => record.isRagged).length;
  counts.empty += expected.records.filter((record) => record.json === "").length;
  const hasError = (kind: string): boolean => expected.errors.some((error) => error.includes(kind));
  if (hasError("invalid_utf8")) counts.invalid++;
  if (hasError("backslash_quote")) counts.backslash++;
  if (hasError("unterminated_quote")) counts.unterminated++;
  if (hasError("too_long")) counts.tooLong++;
}

/** Compares `readCsvRecords` with the records before the first error. */
function compareRecords(bytes: Buffer, options: CsvToJsonOptions, { records, errors }: ReferenceResult): void {
  const actual = readCsvRecords(bytes, options, true);
  assert.deepEqual(
    [...(errors.length === 0 ? actual : actual.take(records.length))],
    records.map(({ start, after, cells }) => ({ start, end: after, cells })),
  );
}

function compare(
  actual: ReturnType<typeof convert>,
  expected: ReferenceResult,
  bytes: Buffer,
  columns: number,
  listRagged: boolean,
): void {
  assert.equal(actual.json.join("\n"), expected.records.map((record) => record.json).join("\n"));
  assert.equal(actual.after.join(), expected.records.map((record) => record.after).join());
  const { failure } = actual;
  if (failure === undefined) assert.deepEqual(expected.errors, []);
  else {
    assert.ok(
      expected.errors.includes(`${failure.kind} ${failure.offset}`),
      `${failure.message}: ${expected.errors.join()}`,
    );
    assert.equal(failure.line, lineOf(bytes, failure.offset));
  }
  const ragged = expected.records.filter((record) => record.isRagged);
  const short = ragged.filter((record) => record.cells.length < columns).length;
  assert.equal(actual.short, short);
  assert.equal(actual.long, ragged.length - short);
  if (!listRagged) return;
  const rows = ragged.map(({ start, cells, raw, line }) => ({
    offset: start,
    fields: cells.length,
    raw: raw.toString("latin1"),
    line,
  }));
  assert.deepEqual(actual.ragged, rows);
}

function lineOf(bytes: Buffer, offset: number): number {
  return bytes.toString("latin1", 0, offset).split("\n").length;
}

function convert(reader: CsvToJson, random: Random, pieces: readonly Buffer[], listRagged: boolean) {
  const json: string[] = [];
  const after: number[] = [];
  const ragged: { offset: number; fields: number; raw: string; line: number | undefined }[] = [];
  let short = 0;
  let long = 0;
  let failure: RecordError | undefined;
  const max = random.pick([1, 2, 3, 1000]);
  const take = (): void => {
    for (let slab = reader.take(max); slab !== undefined; slab = reader.take(max)) {
      assert.ok(slab.count > 0 && slab.count <= max && slab.contiguous);
      let at = 0;
      for (let i = 0; i < slab.count; i++) {
        assert.equal(slab.starts[i], at);
        json.push(slab.bytes.toString("latin1", slab.starts[i], slab.ends[i]));
        at = slab.ends[i]! + 1;
        assert.equal(slab.bytes[at - 1], 10);
        after.push(slab.offsetAfter(i));
      }
      assert.equal(at, slab.bytes.length);
      assert.equal(slab.offset, after.at(-1));
      if (listRagged) assert.equal(slab.ragged.length, slab.short + slab.long);
      short += slab.short;
      long += slab.long;
      for (const row of slab.ragged) {
        ragged.push({ offset: row.offset, fields: row.fields, raw: row.raw.toString("latin1"), line: row.line });
        assert.ok(row.index < slab.count && slab.offsetAfter(row.index) > row.offset);
      }
    }
  };
  try {
    for (const piece of pieces) {
      reader.feed(Buffer.from(piece));
      take();
    }
    reader.end();
    take();
    assert.equal(reader.pending, 0);
  } catch (error) {
    if (!isRecordError(error)) throw error;
    failure = error;
    assert.throws(
      () => reader.take(1),
      (again) => again === error,
    );
  }
  return { json, after, ragged, short, long, failure };
}

/** Splits the input into chunks of random size, often one or two bytes. */
export function randomChunks(random: Random, bytes: Buffer): Buffer[] {
  const pieces: Buffer[] = [];
  const maxSize = random.pick([2, 5, 80, 1000]);
  for (let at = 0; at < bytes.length; ) {
    const size = 1 + random.below(maxSize);
    pieces.push(bytes.subarray(at, at + size));
    at += size;
  }
  return pieces;
}

function dialect(random: Random): ReferenceCsv {
  const limited = random.chance(0.1);
  const isDefault = random.chance(0.4);
  const quote = isDefault || random.chance(0.6) ? '"' : random.pick(["'", undefined]);
  const separator = isDefault ? "," : random.pick([",", ";", "\t", "|", "\x1f", " "]);
  const delimiters = ["\n", "\n", "\r\n", "##", "\0", "#a#", "\x1e", " #"].filter((text) => !text.includes(separator));
  return {
    separator,
    quote,
    escape: isDefault || quote === undefined ? undefined : random.pick([undefined, "\\", "%"]),
    delimiter: isDefault ? "\n" : random.pick(delimiters),
    nullMarker: random.pick([undefined, "", "x"]),
    columns: random.pick(COLUMNS),
    short: random.chance(0.5) ? "empty" : "omit",
    maxField: limited ? random.pick([10, 40]) : 100_000,
    maxRecord: limited ? random.pick([20, 100]) : 100_000,
    rules: {
      skipLeadingSpaces: random.chance(0.3),
      trimTrailingSpaces: random.chance(0.3),
      trailingFields: random.pick([0, 1, 3]),
      markEmptyRows: random.chance(0.5),
      rejectBackslashQuotes: random.chance(0.7),
      keepStrayQuotes: random.chance(0.3),
      acceptsAnyBytes: random.chance(0.2),
    },
  };
}

function text(random: Random, dialect: ReferenceCsv, hasInvalidUtf8: boolean): string {
  const { separator, delimiter } = dialect;
  const quote = dialect.quote ?? '"';
  const word = (): string => (hasInvalidUtf8 && random.chance(0.2) ? random.pick(INVALID_UTF8) : random.pick(WORDS));
  const padding = (): string => random.pick(["", "", "", " ", "  ", " ".repeat(17)]);
  const mode = random.below(4);
  let text = "";
  for (let i = random.below(mode === 2 ? 60 : 25); i > 0; i--) {
    const roll = random.next();
    if (mode === 3) {
      const content = random.pick(["", "", "", word(), quote + padding() + quote, `${quote}a\\${quote}`]);
      text += padding() + content + padding() + (random.chance(content.includes("\\") ? 0.6 : 0.1) ? word() : "");
      text += random.chance(0.35) ? delimiter : separator;
    } else if (mode === 1) {
      let field = "";
      for (let j = random.below(6); j > 0; j--) {
        field += random.chance(0.5) ? word() : random.pick([quote, "\n", separator, "\r\n", delimiter]);
      }
      text += random.chance(0.6) ? quote + field.replaceAll(quote, quote + quote) + quote : word();
      text += random.chance(0.3) ? random.pick([delimiter, "\r\n"]) : separator;
    } else if (roll < (mode === 0 ? 0.2 : 0.04)) text += quote;
    else if (roll < (mode === 0 ? 0.45 : 0.15)) text += separator;
    else if (roll < (mode === 0 ? 0.6 : 0.2)) text += delimiter;
    else if (roll < (mode === 0 ? 0.75 : 0.25))
      text += random.pick(["\r", "\n", "\r\n", delimiter[0]!, dialect.escape ?? "\\"]);
    else text += word();
  }
  return text;
}
