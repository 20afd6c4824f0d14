import { describe, expect, it } from "vitest";
import { batchOf, type MessageBatch, type Slab, slabBatch } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import type {} from "../../src/unstable.ts";

function slabOf(...texts: string[]): Slab {
  const starts = new Uint32Array(texts.length);
  const ends = new Uint32Array(texts.length);
  let at = 0;
  texts.forEach((text, i) => {
    starts[i] = at;
    at += Buffer.byteLength(text);
    ends[i] = at;
    at += 1;
  });
  return { bytes: Buffer.from(texts.map((text) => `${text}\n`).join("")), starts, ends, terminator: Buffer.from("\n") };
}

const texts = (batch: MessageBatch): string[] => [...batch].map((message) => message.text());
const kinds: [string, (...texts: string[]) => MessageBatch][] = [
  ["a batch of messages", (...all) => batchOf(all.map((text) => new Message(text)))],
  ["a batch over a slab", (...all) => slabBatch(slabOf(...all))],
  [
    "a selection of a slab",
    (...all) => slabBatch(slabOf("x", ...all, "y")).select(Uint32Array.from(all, (_, i) => i + 1)),
  ],
];

describe.each(kinds)("%s", (_, make) => {
  it("gives the same message object at a position every time", () => {
    const batch = make("a", "b");
    expect(batch.at(1)).toBe(batch.at(1));
    expect([...batch][1]).toBe(batch.at(1));
    expect(batch.at(1).text()).toBe("b");
  });

  it("returns the same ID from the batch and from the message", () => {
    const batch = make("a", "b");
    const first = batch.id(0);
    expect(batch.at(0).id).toBe(first);
    const second = batch.at(1).id;
    expect(batch.id(1)).toBe(second);
    expect(second).not.toBe(first);
  });

  it("reads payloads without creating a message", () => {
    const batch = make("a", "", "ccc");
    expect([0, 1, 2].map((i) => Buffer.from(batch.payload(i)).toString())).toEqual(["a", "", "ccc"]);
    expect(batch.byteLength).toBe(4);
    expect(batch.length).toBe(3);
  });

  it("throws a RangeError for an index out of range", () => {
    const batch = make("a");
    for (const index of [-1, 1, Number.NaN]) {
      expect(() => batch.at(index)).toThrow(RangeError);
      expect(() => batch.payload(index)).toThrow(RangeError);
    }
    expect(() => batch.at(1)).toThrow("no message 1 in a batch of 1");
  });

  it("selects in the requested order, with the same message objects and IDs", () => {
    const batch = make("a", "b", "c");
    const id = batch.id(0);
    const selection = batch.select(Uint32Array.of(2, 0));
    expect(texts(selection)).toEqual(["c", "a"]);
    expect(selection.at(1)).toBe(batch.at(0));
    expect(selection.id(1)).toBe(id);
    expect(selection.byteLength).toBe(2);
  });

  it("selects from a selection", () => {
    const batch = make("a", "b", "c", "d");
    const selection = batch.select(Uint32Array.of(3, 1, 0)).select(Uint32Array.of(2, 0));
    expect(texts(selection)).toEqual(["a", "d"]);
    expect(selection.at(1)).toBe(batch.at(3));
    expect(() => batch.select(Uint32Array.of(0)).select(Uint32Array.of(1)).at(0)).toThrow(RangeError);
  });

  it("selects nothing", () => {
    const none = make("a").select(new Uint32Array());
    expect(none.length).toBe(0);
    expect(none.byteLength).toBe(0);
    expect([...none]).toEqual([]);
  });
});

describe("a batch over a slab", () => {
  it("rejects starts without ends", () => {
    const slab = { ...slabOf("a"), ends: new Uint32Array() };
    expect(() => slabBatch(slab)).toThrow(TypeError);
  });

  it("resolves IDs and metadata lazily, once per message", () => {
    const requested: string[] = [];
    const batch = slabBatch(slabOf("a", "b"), {
      id: (i) => {
        requested.push(`id ${i}`);
        return i === 0 ? "first" : undefined;
      },
      metadata: (i) => {
        requested.push(`metadata ${i}`);
        return new Map([["i", String(i)]]);
      },
    });
    expect(texts(batch)).toEqual(["a", "b"]);
    expect(requested).toEqual([]);
    expect(batch.at(0).id).toBe("first");
    expect(batch.at(1).id).toBe(batch.at(1).id);
    expect(batch.at(1).metadata).toBe(batch.at(1).metadata);
    expect(requested).toEqual(["id 0", "id 1", "metadata 1"]);
  });

  it("formats given and generated IDs, also in a selection", () => {
    const explicitId = "00000000-0000-4000-8000-000000000001";
    const id = (index: number): string | undefined => (index === 0 ? explicitId : undefined);
    const writeId = (index: number, into: Uint8Array, at: number): boolean => {
      if (index === 0) into.set(Buffer.from(explicitId), at);
      return index === 0;
    };
    const batch = slabBatch(slabOf("a", "b"), { id });
    for (const one of [batch, batch.select(Uint32Array.of(1, 0)), slabBatch(slabOf("a", "b"), { id, writeId })]) {
      const bytes = Buffer.alloc(72);
      one.writeId!(0, bytes, 0);
      one.writeId!(1, bytes, 36);
      expect(bytes.toString()).toBe(one.id(0) + one.id(1));
    }
    expect(batch.id(0)).toBe(explicitId);
  });

  it("shares its bytes with what is selected from it, and keeps the terminator", () => {
    const slab = slabOf("a", "b", "c");
    const selection = slabBatch(slab).select(Uint32Array.of(1, 2));
    expect(selection.unsafeSlab?.bytes).toBe(slab.bytes);
    expect([...selection.unsafeSlab!.starts]).toEqual([2, 4]);
    expect([...selection.unsafeSlab!.ends]).toEqual([3, 5]);
    expect(selection.unsafeSlab!.terminator).toBe(slab.terminator);
    expect(selection.unsafeSlab).toBe(selection.unsafeSlab);
  });
});

describe("shared metadata", () => {
  const shared = new Map([
    ["topic", "t"],
    ["k", "shared"],
  ]); // prettier-ignore

  it("is the metadata of every message that has none of its own, held once", () => {
    const batch = slabBatch(slabOf("a", "b"), undefined, shared);
    expect(batch.shared).toBe(shared);
    expect(batch.at(0).metadata).toBe(shared);
    expect(batch.metadata(1)).toBe(shared);
    expect(batch.select(Uint32Array.of(1)).shared).toBe(shared);
  });

  it("is overridden by a message's own metadata", () => {
    const batch = slabBatch(slabOf("a"), { metadata: () => new Map([["k", "own"]]) }, shared);
    expect([...batch.metadata(0)]).toEqual([
      ["topic", "t"],
      ["k", "own"],
    ]); // prettier-ignore
    expect([...batch.at(0).with({ metadata: { topic: undefined } }).metadata]).toEqual([["k", "own"]]);
  });

  it("is kept by a selection of messages", () => {
    const batch = batchOf([new Message("a", shared)], shared);
    expect(batch.shared).toBe(shared);
    expect(batch.select(Uint32Array.of(0)).shared).toBe(shared);
    expect(batchOf([]).shared).toBeUndefined();
  });
});
