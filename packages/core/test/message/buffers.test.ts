import { describe, expect, it } from "vitest";
import { BufferPool, GrowingBuffer, isSlabUtf8 } from "../../src/unstable.ts";

describe("GrowingBuffer", () => {
  it("copies ranges of every length and offset", () => {
    const source = Buffer.from(Array.from({ length: 600 }, (_, i) => 1 + (i % 255)));
    // Surrounded by unrelated bytes.
    const inside = source.subarray(3, 597);
    const out = new GrowingBuffer();
    const expected: Buffer[] = [];
    for (let size = 0; size <= 300; size++) {
      for (const from of [0, 1, inside.length - size - 1, inside.length - size]) {
        const range = inside.subarray(from, from + size);
        out.copy(inside, from, from + size);
        out.byte(0);
        out.put(range);
        expected.push(range, Buffer.of(0), range);
      }
    }
    expect(out.written().equals(Buffer.concat(expected))).toBe(true);
  });

  it("switches between sources and continues after a truncation", () => {
    const out = new GrowingBuffer();
    for (const text of ["", "a", "ab", "abc", "abcd"]) out.copy(Buffer.from(text), 0, text.length);
    out.length = 3;
    out.ascii("!");
    out.copy(new Uint8Array([65, 66]), 1, 2);
    expect(out.written().toString()).toBe("aab!B");
    expect(out.written(3).toString()).toBe("!B");
  });

  it.each(["a", "aé", "€", "😀"])("writes strings of %s completely, whatever capacity remains", (unit) => {
    for (const count of [0, 1, 16, 33, 2000]) {
      for (let remaining = 0; remaining < 140; remaining++) {
        const out = new GrowingBuffer();
        const start = out.bytes.length - remaining;
        out.length = start;
        out.text(unit.repeat(count));
        expect(out.written(start).toString()).toBe(unit.repeat(count));
      }
    }
  });

  it("leaves earlier views intact when it grows, and reuses the grown buffer through its pool", () => {
    const pool = new BufferPool();
    const out = new GrowingBuffer(0, pool);
    out.ascii("first");
    const view = out.written();
    out.put(Buffer.alloc(100_000));
    pool.release(out.written());
    expect(view.toString()).toBe("first");
    expect(new GrowingBuffer(0, pool).bytes.buffer).toBe(out.bytes.buffer);
  });
});

describe("BufferPool", () => {
  it("returns the requested size and reuses a released buffer", () => {
    const pool = new BufferPool();
    const first = pool.take(5000);
    expect(first).toHaveLength(5000);
    pool.release(first);
    const second = pool.take(6000);
    expect(second).toHaveLength(6000);
    expect(second.buffer).toBe(first.buffer);
  });

  it("never lends a buffer twice", () => {
    const pool = new BufferPool();
    const [a, b] = [pool.take(100), pool.take(100)];
    expect(a.buffer).not.toBe(b.buffer);
    pool.release(a);
    pool.release(a);
    expect(pool.take(100).buffer).not.toBe(pool.take(100).buffer);
  });

  it("ignores foreign buffers", () => {
    const pool = new BufferPool();
    const foreign = Buffer.allocUnsafeSlow(8192);
    pool.release(foreign);
    pool.release(foreign.subarray(0, 100));
    expect(pool.take(100).buffer).not.toBe(foreign.buffer);
  });
});

it("isSlabUtf8 checks only the range that holds payloads", () => {
  const bytes = Buffer.of(0xff, 0xc3, 0xa9, 0x0a, 0x61, 0xff);
  expect(isSlabUtf8({ bytes, starts: Uint32Array.of(4, 1), ends: Uint32Array.of(5, 3) })).toBe(true);
  expect(isSlabUtf8({ bytes, starts: Uint32Array.of(1, 4), ends: Uint32Array.of(3, 6) })).toBe(false);
});
