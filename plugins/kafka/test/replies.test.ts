import { createHash } from "node:crypto";
import { Message, silentLogger, systemClock } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { Replier } from "../src/source/replies.ts";

const LIMIT = 300_000;

/** A broker that accepts record batches of up to `LIMIT` bytes. */
function brokerOf(code = 0) {
  const stored: number[] = [];
  const rejected: number[] = [];
  const broker = {
    target: "t:1",
    supports: () => true,
    ready: () => undefined,
    request: async () => ({ errorCode: 0, producerId: "1", producerEpoch: 0 }),
    raw: async ({ body }: { readonly body: readonly Buffer[] }) => {
      // The request's parts: header, topic, partition, batch header, records.
      const size = body[4]!.length;
      const fits = size <= LIMIT;
      if (fits) stored.push(body[3]!.readInt32BE(57));
      else rejected.push(size);
      const response = Buffer.alloc(4 + 2 + 6 + 4 + 30 + 4);
      response.writeInt32BE(1, 0);
      response.writeInt16BE(6, 4);
      response.write("answer", 6);
      response.writeInt32BE(1, 12);
      response.writeInt16BE(fits ? code : 10, 20);
      return response;
    },
  };
  const client = {
    clock: systemClock,
    topics: async (names: readonly string[]) => new Map(names.map((name) => [name, { error: 0, leaders: [1] }])),
    broker: async () => broker,
    anyBroker: async () => broker,
  } as unknown as KafkaClient;
  const dropped: string[] = [];
  const reportDropped = (_id: string, error: unknown) => void dropped.push((error as Error).message);
  return { stored, rejected, dropped, replier: new Replier(client, { log: silentLogger, reportDropped }) };
}

const responses = (count: number, to: string, size: number) =>
  Array.from({ length: count }, (_, n) => ({
    request: new Map([
      ["reply_to", to],
      ["correlation_id", `${n}`],
    ]),
    // Cannot be compressed.
    message: new Message(createHash("shake256", { outputLength: size }).update(`${n}`).digest()),
  }));

describe("replies", () => {
  it("are split into record batches within the broker's limit", async () => {
    const { replier, stored, rejected, dropped } = brokerOf();
    await replier.send(responses(100, "answer", 30_000));
    expect(stored.reduce((sum, count) => sum + count, 0)).toBe(100);
    expect(Math.max(...rejected)).toBeLessThanOrEqual(1_000_000);
    expect(dropped).toEqual([]);
  });

  it("are counted as dropped if they are too large", async () => {
    const { replier, stored, dropped } = brokerOf();
    await replier.send([...responses(1, "answer", 400_000), ...responses(3, "answer", 10)]);
    expect(stored.reduce((sum, count) => sum + count, 0)).toBe(3);
    expect(dropped).toEqual([expect.stringMatching(/^a reply to "answer" .*MESSAGE_TOO_LARGE/)]);
  });

  it.each(["r".repeat(40_000), "a/b", ".."])("are skipped if the topic name is invalid", async (name) => {
    const { replier, stored, dropped } = brokerOf();
    await replier.send(responses(2, name, 10));
    expect(stored).toEqual([]);
    expect(dropped).toEqual(Array(2).fill(expect.stringContaining("the topic name is invalid")));
    expect(dropped[0]!.length).toBeLessThan(250);
  });

  it("are skipped if the broker rejects them permanently", async () => {
    const { replier, dropped } = brokerOf(17);
    await replier.send(responses(2, "answer", 10));
    expect(dropped).toEqual(Array(2).fill(expect.stringContaining("INVALID_TOPIC")));
  });
});
