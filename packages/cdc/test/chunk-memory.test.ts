import { type Delivery, type MessageBatch, systemClock } from "@mqb/sdk";
import { expect, it } from "vitest";
import { ChangeIds } from "../src/change-id.ts";
import { INSERT } from "../src/chunk.ts";
import { changeNames } from "../src/fields.ts";
import { ChangeLog } from "../src/log.ts";
import { LogConsumer } from "../src/log-consumer.ts";
import { RowIndexer } from "../src/row-writer.ts";

const TABLE = { schema: "s", table: "t", keyColumns: [], idPrefix: [0, 0, 0, 0] as never };
const WIDTH = 10_000;
/** Exceeds the capacity of one chunk. */
const OVERFLOW_ROWS = 150;
const ACK = { type: "ack" } as const;
const NACK = { type: "nack", error: new Error("no") } as const;

/** Produces transactions of numbered rows and delivers them. */
class Harness extends LogConsumer {
  protected readonly isFinished = true;
  private readonly ends = new RowIndexer(this.log);
  private count = 0;

  constructor() {
    const names = changeNames("db", "position", "log", String);
    const options = { ids: new ChangeIds("fnv1a"), names, source: "x", sourceMetadata: false, isSnapshot: false };
    super(new ChangeLog(0n), options, systemClock);
  }

  async close(): Promise<void> {}
  status = () => ({ healthy: true, target: "db" });
  protected async onCommit(): Promise<void> {}

  write(rows: number): void {
    this.log.begin();
    for (let i = 0; i < rows; i++) {
      const chunk = this.log.reserve(WIDTH + 16);
      const end = chunk.front + WIDTH;
      chunk.bytes.fill(`${this.count} `, chunk.front, end);
      this.ends.finish(chunk, TABLE, INSERT, end, this.count++, 0);
    }
    this.log.commit(BigInt(this.count));
  }

  next(max: number): Promise<Delivery> {
    return this.receive(max, new AbortController().signal);
  }

  /** Writes, delivers and settles far more than the pool holds, and returns the buffers that were used. */
  async cycle(): Promise<Set<Uint8Array>> {
    const buffers = new Set<Uint8Array>();
    for (let round = 0; round < 20; round++) {
      this.write(OVERFLOW_ROWS);
      while (this.log.hasReady) {
        const delivery = await this.next(40);
        buffers.add(delivery.batch.unsafeSlab!.bytes);
        await delivery.commit();
        delivery.unsafeRecycle!();
      }
    }
    return buffers;
  }
}

function numbers(batch: MessageBatch): number[] {
  return Array.from(batch, (message) => {
    const text = message.text();
    const [number] = text.split(" ");
    expect(text === `${number} `.repeat(WIDTH).slice(0, WIDTH)).toBe(true);
    return Number(number);
  });
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

it("reuses a recycled chunk", async () => {
  expect((await new Harness().cycle()).size).toBeLessThan(6);
});

it("does not reuse a chunk while one of its deliveries is not recycled", async () => {
  const harness = new Harness();
  harness.write(OVERFLOW_ROWS);
  // The first chunk is a small one.
  const [small, held, other] = [
    await harness.next(OVERFLOW_ROWS),
    await harness.next(40),
    await harness.next(OVERFLOW_ROWS),
  ];
  expect(held.batch.unsafeSlab!.bytes === other.batch.unsafeSlab!.bytes).toBe(true);
  for (const delivery of [small, held, other]) await delivery.commit();
  other.unsafeRecycle!();
  other.unsafeRecycle!();
  expect((await harness.cycle()).has(held.batch.unsafeSlab!.bytes)).toBe(false);
  const from = small.batch.length;
  expect(numbers(held.batch)).toEqual(range(from, from + 40));
});

it("does not reuse redelivered rows until both deliveries are recycled", async () => {
  const harness = new Harness();
  harness.write(OVERFLOW_ROWS);
  const [small, first, second] = [
    await harness.next(OVERFLOW_ROWS),
    await harness.next(40),
    await harness.next(OVERFLOW_ROWS),
  ];
  const from = small.batch.length;
  await small.commit();
  await first.commit([NACK, ...Array.from({ length: 39 }, () => ACK)]);
  await second.commit();
  second.unsafeRecycle!();
  const [redelivery, rest] = [await harness.next(40), await harness.next(OVERFLOW_ROWS)];
  for (const delivery of [redelivery, rest]) await delivery.commit();
  redelivery.unsafeRecycle!();
  expect((await harness.cycle()).has(rest.batch.unsafeSlab!.bytes)).toBe(false);
  expect(numbers(rest.batch)).toEqual(range(from + 40, from + 40 + rest.batch.length));
});

it("does not reuse a chunk with unacked rows", async () => {
  const harness = new Harness();
  harness.write(OVERFLOW_ROWS);
  const [small, first] = [await harness.next(OVERFLOW_ROWS), await harness.next(40)];
  for (const delivery of [small, first]) {
    await delivery.commit();
    delivery.unsafeRecycle!();
  }
  harness.write(10 * OVERFLOW_ROWS);
  const from = small.batch.length + first.batch.length;
  const next = await harness.next(OVERFLOW_ROWS);
  expect(next.batch.unsafeSlab!.bytes === first.batch.unsafeSlab!.bytes).toBe(true);
  expect(numbers(next.batch)).toEqual(range(from, from + next.batch.length));
});
