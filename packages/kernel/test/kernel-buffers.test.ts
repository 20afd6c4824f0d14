import { afterEach, describe, expect, it, vi } from "vitest";
import { CHUNK_SIZE } from "../src/layout.ts";
import type { Ranges } from "../src/ranges.ts";
import { recordsOf } from "./support.ts";

// Test files share modules, and an earlier one may have left buffers borrowed.
vi.resetModules();
const { FieldTable } = await import("../src/field-rows.ts");
const { escapeJsonStrings, joinRanges } = await import("../src/json-strings.ts");
const { isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } = await import("../src/kernel-buffers.ts");
const { RecordSplitter } = await import("../src/splitter.ts");

const HEADROOM = 16 * 1024;
const borrowed: Buffer[] = [];
function take(): Buffer | undefined {
  const bytes = takeKernelBuffer(CHUNK_SIZE);
  if (bytes) borrowed.push(bytes);
  return bytes;
}
function takeAll(): Buffer[] {
  const from = borrowed.length;
  while (take());
  return borrowed.slice(from);
}

afterEach(() => {
  for (const bytes of borrowed.splice(0)) releaseKernelBuffer(bytes);
});

describe("kernel buffers", () => {
  it("are lent exclusively and reused after release", () => {
    const all = takeAll();
    expect(all.length).toBeGreaterThan(2);
    expect(new Set(all.map(({ byteOffset }) => byteOffset)).size).toBe(all.length);
    for (const bytes of all) expect([bytes.length, isKernelBuffer(bytes)]).toEqual([CHUNK_SIZE, true]);
    releaseKernelBuffer(all[1]!);
    releaseKernelBuffer(all[1]!);
    expect(take()!.byteOffset).toBe(all[1]!.byteOffset);
    expect(take()).toBeUndefined();
  });

  it("ignore a late release by the previous owner", () => {
    const before = takeAll().at(-1)!;
    releaseKernelBuffer(before);
    const now = take()!;
    expect(now.byteOffset).toBe(before.byteOffset);
    expect(releaseKernelBuffer(before)).toBe(false);
    expect(take()).toBeUndefined();
  });

  it("do not overlap each other or the kernel's areas", () => {
    const all = takeAll();
    for (const [n, bytes] of all.entries()) bytes.fill(n + 1);
    const lines = Buffer.from(`{"a":"x","b":12.5}\n`.repeat(20_000));
    const slab = slabIn(lines, Buffer.alloc(CHUNK_SIZE));
    expect(findFields(slab).roots).toHaveLength(20_000);
    expect(escapeJsonStrings(slab, { engine: "simd" }).rejected).toEqual([]);
    for (const [n, bytes] of all.entries()) expect(bytes.every((byte) => byte === n + 1)).toBe(true);
  });

  it("are available only in about the size of a chunk with headroom", () => {
    expect(takeKernelBuffer(CHUNK_SIZE + 1)).toBeUndefined();
    expect(takeKernelBuffer(1024)).toBeUndefined();
  });

  it("do not include foreign buffers", () => {
    const all = takeAll();
    releaseKernelBuffer(Buffer.allocUnsafeSlow(CHUNK_SIZE));
    releaseKernelBuffer(all[0]!.subarray(64));
    expect(take()).toBeUndefined();
  });
});

describe("in a kernel buffer", () => {
  const documents = Array.from(
    { length: 3000 },
    (_, n) => `{"id":${n},"note":"${"x".repeat(n % 90)}\\"é","amount":"${n / 8}"}${n % 7 === 0 ? "\r" : ""}`,
  );
  const text = Buffer.from(documents.join("\n"));

  it("records are split as in other buffers", () => {
    const expected = split(text, 50_000, () => Buffer.alloc(CHUNK_SIZE));
    const buffer = take()!;
    expect(split(text, 50_000, () => buffer)).toEqual(expected);
    expect(expected).toHaveLength(documents.length);
  });

  it("fields, numbers and strings are processed as in other buffers", () => {
    const [outside, inside] = [slabIn(text, Buffer.alloc(CHUNK_SIZE)), slabIn(text, take()!)];
    expect([isKernelBuffer(outside.bytes), isKernelBuffer(inside.bytes)]).toEqual([false, true]);
    expect(findFields(inside)).toEqual(findFields(outside));
    expect(findFields(inside).numbers[8]).toBe(1);
    const after = Buffer.from("\n");
    expect(joinRanges(inside, { after }).bytes.equals(joinRanges(outside, { after }).bytes)).toBe(true);
    expect(escapeJsonStrings(inside).bytes.equals(escapeJsonStrings(outside).bytes)).toBe(true);
  });
});

/** The records of chunked input, with the resume offset of each slab. */
function split(text: Buffer, size: number, bufferFor: () => Buffer): [string, number][] {
  const splitter = new RecordSplitter({ dropCr: true, engine: "simd" });
  const records: [string, number][] = [];
  const takeAll = (): void => {
    for (let slab = splitter.take(100); slab; slab = splitter.take(100))
      for (const record of recordsOf(slab)) records.push([record, slab.offset]);
  };
  for (let at = 0; at < text.length; at += size) {
    const bytes = bufferFor();
    const end = HEADROOM + text.copy(bytes, HEADROOM, at, at + size);
    splitter.feed(bytes, HEADROOM, end);
    takeAll();
  }
  splitter.end();
  takeAll();
  return records;
}

/** The complete records of a text, read into one buffer. */
function slabIn(text: Buffer, bytes: Buffer): Ranges {
  const splitter = new RecordSplitter({ engine: "simd" });
  splitter.feed(bytes, HEADROOM, HEADROOM + text.copy(bytes, HEADROOM));
  return splitter.take(65_536)!;
}

function findFields(slab: Ranges) {
  const rows = {
    kinds: new Uint8Array(slab.count * 2),
    starts: new Uint32Array(slab.count * 2),
    ends: new Uint32Array(slab.count * 2),
    roots: new Uint8Array(slab.count),
    numbers: new Float64Array(slab.count),
  };
  const table = FieldTable.of([["amount"], ["note"]], "simd", [0])!;
  for (let at = 0; at < slab.count; ) at += table.find(slab, at, rows);
  const values = Array.from(rows.starts, (start, at) => slab.bytes.toString("utf8", start, rows.ends[at]));
  return { values, numbers: [...rows.numbers], roots: [...rows.roots] };
}
