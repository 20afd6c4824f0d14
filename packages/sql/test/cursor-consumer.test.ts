import { type Consumer, type Delivery, nack, type Slab } from "@mqb/core/plugin";
import { isPending, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { Fences, PreparedPages } from "../src/contract/pages.ts";
import { openFake } from "./fake-database.ts";

const never = new AbortController().signal;

/** Pages of rows 1 to `rows`. The second page blocks until the test releases it. */
class Pages implements PreparedPages {
  readonly kind = "int";
  readonly recycled: string[] = [];
  unblock!: () => void;
  private readonly rows: number;
  private readonly released = new Promise<void>((resolve) => {
    this.unblock = resolve;
  });
  private reads = 0;

  constructor(rows: number) {
    this.rows = rows;
  }

  async read(after: string | undefined, limit: number, _signal: AbortSignal, upTo?: string): Promise<Slab> {
    const from = Number(after ?? 0) + 1;
    const to = Math.min(this.rows, Number(upTo ?? this.rows), from + limit - 1);
    if (++this.reads === 2) await this.released;
    return slab(Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => `{"id":${from + i}}`));
  }

  recycle({ bytes }: Slab): void {
    this.recycled.push(bytes.toString());
  }

  async count(after: string | undefined): Promise<number> {
    return this.rows - Number(after ?? 0);
  }

  async last(): Promise<string> {
    return String(this.rows);
  }

  async prepareFences(): Promise<Fences> {
    return { create: async () => async () => undefined };
  }
}

function slab(lines: readonly string[]): Slab {
  const starts = new Uint32Array(lines.length);
  const ends = new Uint32Array(lines.length);
  let at = 0;
  for (const [i, line] of lines.entries()) {
    starts[i] = at;
    at += Buffer.byteLength(line);
    ends[i] = at;
  }
  return { bytes: Buffer.from(lines.join("")), starts, ends };
}

async function openCursor(pages: Pages, draining: boolean): Promise<Consumer> {
  const database = { preparePages: async () => pages, describe: async () => undefined };
  return (await openFake(database, { cursor_column: "id", cursor_safety: "snapshot" }, draining)).consumer;
}

describe("rows that are nacked while the next page is being read", () => {
  it.each([true, false])("are redelivered, even if that page was the last one (draining: %s)", async (draining) => {
    const pages = new Pages(4);
    const consumer = await openCursor(pages, draining);
    const first = await consumer.receive(2, never);
    const next = consumer.receive(2, never);
    expect(await isPending(next)).toBe(true);
    await first.commit([nack(new Error("no")), nack(new Error("no"))]);
    pages.unblock();
    const redelivery = await next;
    expect(texts(redelivery.batch)).toEqual(['{"id":1}', '{"id":2}']);
    await redelivery.commit(undefined);
    expect(texts((await consumer.receive(2, never)).batch)).toEqual(['{"id":3}', '{"id":4}']);
    await consumer.close();
  });
});

describe("the memory of a page", () => {
  const open = async () => {
    const pages = new Pages(8);
    pages.unblock();
    const consumer = await openCursor(pages, true);
    // Four of a page's five rows are delivered, because the last value may continue on the next page.
    const pageOfFive = await consumer.receive(4, never);
    return { pages, consumer, pageOfFive };
  };

  it("is recycled when none of its rows is referenced", async () => {
    const { pages, consumer, pageOfFive } = await open();
    expect(texts(pageOfFive.batch)).toHaveLength(4);
    const second = await consumer.receive(2, never);
    const third = await consumer.receive(4, never);
    await pageOfFive.commit(undefined);
    pageOfFive.unsafeRecycle?.();
    expect(pages.recycled).toEqual(['{"id":1}{"id":2}{"id":3}{"id":4}{"id":5}']);
    await third.commit(undefined);
    third.unsafeRecycle?.();
    expect(pages.recycled).toHaveLength(1);
    await second.commit(undefined);
    second.unsafeRecycle?.();
    expect(pages.recycled).toEqual([expect.any(String), '{"id":5}{"id":6}{"id":7}{"id":8}']);
    await consumer.close();
  });

  it("is retained while it has undelivered rows", async () => {
    const pages = new Pages(8);
    pages.unblock();
    const consumer = await openCursor(pages, true);
    const whole = await consumer.receive(4, never);
    await whole.commit(undefined);
    whole.unsafeRecycle?.();
    const first = await consumer.receive(1, never);
    await first.commit(undefined);
    first.unsafeRecycle?.();
    expect(pages.recycled).toHaveLength(1);
    expect(texts((await consumer.receive(4, never)).batch)).toEqual(['{"id":6}', '{"id":7}', '{"id":8}']);
    await consumer.close();
  });

  it("is not recycled after a nack", async () => {
    const { pages, consumer, pageOfFive } = await open();
    await pageOfFive.commit([
      nack(new Error("no")),
      nack(new Error("no")),
      nack(new Error("no")),
      nack(new Error("no")),
    ]);
    expect(pages.recycled).toEqual([]);
    await consumer.close();
  });
});

describe("the ids of a batch", () => {
  const idsOf = ({ batch }: Delivery): Uint8Array => (batch as { idBytes?(): Uint8Array }).idBytes!();

  it("reuse only the memory of a released batch", async () => {
    const pages = new Pages(8);
    pages.unblock();
    const consumer = await openCursor(pages, true);
    const first = await consumer.receive(2, never);
    const second = await consumer.receive(2, never);
    expect(idsOf(second).buffer).not.toBe(idsOf(first).buffer);
    await first.commit(undefined);
    first.unsafeRecycle?.();
    const third = await consumer.receive(2, never);
    expect(idsOf(third).buffer).toBe(idsOf(first).buffer);
    await second.commit(undefined);
    const fourth = await consumer.receive(2, never);
    expect(new Set([idsOf(second), idsOf(third), idsOf(fourth)].map(({ buffer }) => buffer)).size).toBe(3);
    await consumer.close();
  });
});
