import assert from "node:assert/strict";
import { RecordSplitter, type RecordSplitterOptions } from "../../src/splitter.ts";
import type { Arenas } from "./arenas.ts";
import { randomChunks } from "./csv-fuzz.ts";
import type { Random } from "./random.ts";

export interface SplitCounts {
  inputs: number;
  records: number;
  oversize: number;
}

const DELIMITERS = ["\n", "\n", "\n", "|", "\0", "\r\n", "##", "#a#", "\r\r"];
const WORDS = [
  "a",
  "bc",
  "0123456789abcdef",
  "\r",
  "\r",
  "#",
  "#a",
  "é",
  "some longer text to go over sixteen bytes",
  "",
  "\n",
  "|",
].map((word) => Buffer.from(word).toString("latin1"));

/** Splits one random input with both engines and compares the results with the reference. */
export function fuzzSplit(random: Random, arenas: Arenas, counts: SplitCounts): void {
  const delimiter = random.pick(DELIMITERS);
  const settings = {
    dropCr: random.chance(0.5),
    skipEmpty: random.chance(0.5),
    maxRecordBytes: random.pick([1, 20, 1000, 1000]),
  };
  let text = "";
  for (let i = random.below(40); i > 0; i--) text += random.chance(0.4) ? delimiter : random.pick(WORDS);
  const bytes = Buffer.from(text, "latin1");
  const expected = reference(text, delimiter, settings);
  const options: RecordSplitterOptions = {
    ...settings,
    delimiter: Buffer.from(delimiter, "latin1"),
    onOversize: "report",
  };
  const pieces = randomChunks(random, bytes);
  const headroom = random.pick([0, 1, 5, 100]);
  for (const simd of arenas.hasSimd ? [true, false] : [false]) {
    try {
      const actual = split(
        new RecordSplitter(options, arenas.small(simd, random)),
        random,
        pieces,
        headroom,
        delimiter,
      );
      assert.equal(actual.join("\f"), expected.join("\f"));
    } catch (error) {
      const input = { simd, delimiter, settings, headroom, pieces: pieces.map((piece) => piece.toString("latin1")) };
      throw new Error(`Differs from the reference: ${JSON.stringify(input)}`, { cause: error });
    }
  }
  counts.inputs++;
  counts.records += expected.filter((event) => event.startsWith("record")).length;
  counts.oversize += expected.filter((event) => event.startsWith("oversize")).length;
}

/** A reader's output in order: records with their end offsets, and discarded records. */
function recordEvent(record: string, after: number): string {
  return `record ${record} before ${after}`;
}

function oversizeEvent(offset: number, size: number): string {
  return `oversize ${size} at ${offset}`;
}

function reference(
  text: string,
  delimiter: string,
  settings: { dropCr: boolean; skipEmpty: boolean; maxRecordBytes: number },
): string[] {
  const events: string[] = [];
  let at = 0;
  while (at < text.length) {
    const next = text.indexOf(delimiter, at);
    const end = next < 0 ? text.length : next;
    const after = next < 0 ? text.length : next + delimiter.length;
    if (end - at > settings.maxRecordBytes) events.push(oversizeEvent(at, end - at));
    else {
      const dropped = settings.dropCr && end > at && text[end - 1] === "\r" ? 1 : 0;
      const record = text.slice(at, end - dropped);
      if (record !== "" || !settings.skipEmpty) events.push(recordEvent(record, after));
    }
    at = after;
  }
  return events;
}

function split(
  reader: RecordSplitter,
  random: Random,
  pieces: readonly Buffer[],
  headroom: number,
  delimiter: string,
): string[] {
  const bytes = Buffer.concat(pieces);
  const events: string[] = [];
  const max = random.pick([1, 2, 1000]);
  const take = (): void => {
    for (let slab = reader.take(max); slab !== undefined; slab = reader.take(max)) {
      assert.equal(slab.offset, reader.offset);
      if (slab.oversize !== undefined) {
        assert.equal(slab.count, 0);
        const { offset, head } = slab.oversize;
        assert.ok(head.length > 0 && head.length <= Math.min(1024, slab.oversize.size));
        assert.ok(head.equals(bytes.subarray(offset, offset + head.length)));
        events.push(oversizeEvent(offset, slab.oversize.size));
        continue;
      }
      assert.ok(slab.count > 0 && slab.count <= max);
      for (let i = 0; i < slab.count; i++) {
        events.push(recordEvent(slab.bytes.toString("latin1", slab.starts[i], slab.ends[i]), slab.offsetAfter(i)));
        const trailing = slab.bytes.subarray(slab.ends[i], slab.ends[i]! + slab.terminator.length);
        if (slab.contiguous) assert.ok(trailing.equals(slab.terminator));
        if (slab.contiguous && i > 0) assert.equal(slab.starts[i], slab.ends[i - 1]! + slab.terminator.length);
      }
      assert.equal(slab.offset, slab.offsetAfter(slab.count - 1));
    }
  };
  for (const piece of pieces) {
    // Surround the piece with bytes that look like delimiters.
    const chunk = Buffer.alloc(headroom + piece.length + 3, delimiter, "latin1");
    piece.copy(chunk, headroom);
    reader.feed(chunk, headroom, headroom + piece.length);
    take();
  }
  reader.end();
  take();
  assert.equal(reader.pending, 0);
  return events;
}
