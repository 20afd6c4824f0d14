import { batchOf, Message, systemClock } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { producerOptions } from "../src/options/producer.ts";
import { encodeBatch } from "../src/sink/encode.ts";
import { Producer, type WriteResult } from "../src/sink/producer.ts";
import { partitionerOf } from "../src/wire/partitioner.ts";

/** A produce response for one partition of the topic "t". */
function response(code: number, partition = 0): Buffer {
  const bytes = Buffer.alloc(4 + 3 + 4 + 30 + 4);
  bytes.writeInt32BE(1, 0);
  bytes.writeInt16BE(1, 4);
  bytes.write("t", 6);
  bytes.writeInt32BE(1, 7);
  bytes.writeInt32BE(partition, 11);
  bytes.writeInt16BE(code, 15);
  return bytes;
}

function textsIn(body: Buffer): string[] {
  return Array.from(body.toString("latin1").matchAll(/<(\w+)>/g), ([, text]) => text!);
}

type Behavior = "stored" | "stored, response lost" | "lost" | number;

/** A broker with one partition that checks sequence numbers. `behaviors` lists what happens to each request. */
function brokerWith(behaviors: Behavior[], extra: readonly [string, string][] = [], connectFailures = 0) {
  const stored: string[] = [];
  const sequences: string[] = [];
  const producers = new Map<bigint, number>();
  let identities = 0;
  let connections = 0;
  let remaining = connectFailures;
  let max = 0;
  let onLost: () => void = () => {};
  const lostOnce = new Promise<void>((resolve) => {
    onLost = resolve;
  });
  const store = (head: Buffer, body: Buffer): number => {
    const [id, sequence, count] = [head.readBigInt64BE(43), head.readInt32BE(53), head.readInt32BE(57)];
    const next = producers.get(id);
    sequences.push(`${id}/${sequence}`);
    if (next !== undefined && sequence < next) return 0;
    if (next !== undefined && sequence > next) return 45;
    producers.set(id, sequence + count);
    // One letter per record.
    stored.push(...textsIn(body));
    return 0;
  };
  const connect = () => {
    let isLost = false;
    const waiting: (() => void)[] = [];
    connections += 1;
    const lost = () => errors.CONNECTION_LOST({ target: "t:1", reason: "reset" });
    return {
      target: "t:1",
      get isLost() {
        return isLost;
      },
      supports: () => true,
      ready: () => undefined,
      request: async () => ({ errorCode: 0, producerId: `${++identities}`, producerEpoch: 0 }),
      raw: ({ body }: { readonly body: readonly Buffer[] }) =>
        new Promise<Buffer>((resolve, reject) => {
          if (isLost) return reject(lost());
          const behavior = behaviors.shift() ?? "stored";
          if (typeof behavior === "number") return void setImmediate(() => resolve(response(behavior)));
          if (behavior !== "lost") {
            const code = store(body[3]!, body[4]!);
            if (behavior === "stored") return resolve(response(code));
          }
          // Lose the connection once all requests are written.
          max = Math.max(
            max,
            waiting.push(() => reject(lost())),
          );
          if (waiting.length === 1)
            setImmediate(() => {
              isLost = true;
              for (const item of waiting) item();
              onLost();
            });
        }),
    };
  };
  let connection = connect();
  const client = {
    clock: systemClock,
    topics: async () => new Map([["t", { error: 0, leaders: [1] }]]),
    broker: async () => {
      if (connection.isLost && remaining-- > 0) throw errors.CONNECT_FAILED({ target: "t:1", reason: "refused" });
      return connection.isLost ? (connection = connect()) : connection;
    },
    anyBroker: async () => connection,
  } as unknown as KafkaClient;
  const { options } = producerOptions([["retry.backoff.ms", "1"], ...extra]);
  const producer = new Producer(client, options);
  producer.cacheTopic("t", { error: 0, leaders: [1] });
  /** A text in upper case gets a key. */
  const write = async (...texts: readonly string[]): Promise<WriteResult[]> => {
    const toMessage = (text: string) => new Message(`<${text}>`, /[A-Z]/.test(text) ? { "mqb.kafka.key": "k" } : {});
    const batch = batchOf(texts.map(toMessage));
    const chunks = encodeBatch(batch, {
      partitions: 1,
      partitioner: partitionerOf("random"),
      maxRecords: 1,
      onInvalidKey: () => expect.unreachable(),
      maxBytes: 1e6,
    });
    const all: WriteResult[] = [];
    await producer.write("t", chunks, (_, item) => all.push(item));
    return all;
  };
  return { producer, write, stored, sequences, lostOnce, connections: () => connections, inFlight: () => max };
}

/** Leader 1 loses its first request. Leader 2 stores it but responds only on demand. */
function twoLeaders() {
  const stored: string[] = [];
  let respondSlow: () => void = () => {};
  const slow = new Promise<void>((resolve) => {
    respondSlow = resolve;
  });
  let disconnect: () => void = () => {};
  const first = new Promise<Buffer>((_, reject) => {
    disconnect = () => reject(errors.CONNECTION_LOST({ target: "t:1", reason: "reset" }));
  });
  let requests = 0;
  const brokerOf = (leader: number) => ({
    target: `t:${leader}`,
    supports: () => true,
    ready: () => undefined,
    request: async () => ({ errorCode: 0, producerId: "1", producerEpoch: 0 }),
    raw: async ({ body }: { readonly body: readonly Buffer[] }) => {
      if (leader === 1 && ++requests === 1) return first;
      stored.push(...textsIn(body[4]!));
      if (leader === 2) await slow;
      return response(0, leader - 1);
    },
  });
  const info = { error: 0, leaders: [1, 2] };
  const client = {
    clock: systemClock,
    topics: async () => new Map([["t", info]]),
    broker: async (leader: number) => brokerOf(leader),
    anyBroker: async () => brokerOf(1),
  } as unknown as KafkaClient;
  const producer = new Producer(client, producerOptions([["retry.backoff.ms", "1"]]).options);
  producer.cacheTopic("t", info);
  const write = async (...records: readonly [number, string][]): Promise<WriteResult[]> => {
    const chunks = records.map(([partition, text], at) => ({
      partition,
      body: Buffer.from(`<${text}>`),
      codec: 0,
      positions: [at],
    }));
    const all: WriteResult[] = [];
    await producer.write("t", chunks, (_, item) => all.push(item));
    return all;
  };
  return { write, stored, disconnect: () => disconnect(), respondSlow: () => respondSlow() };
}

const STORED = { type: "stored" };

describe("an idempotent producer without a response", () => {
  it("retries with the same sequence numbers on a new connection, so the batch is stored once", async () => {
    const { write, stored, sequences, connections } = brokerWith(["stored", "stored, response lost"]);
    expect(await write("a")).toEqual([STORED]);
    expect(await write("b")).toEqual([STORED]);
    expect(await write("c")).toEqual([STORED]);
    expect(stored).toEqual(["a", "b", "c"]);
    expect(sequences).toEqual(["1/0", "1/1", "1/1", "1/2"]);
    expect(connections()).toBe(2);
  });

  it("retries all requests in flight in order, before any new one", async () => {
    const behaviors: Behavior[] = ["stored", "stored, response lost", "stored, response lost", "lost", "lost"];
    const { write, stored, sequences, lostOnce } = brokerWith(behaviors, [["retry.backoff.ms", "50"]]);
    expect(await write("0")).toEqual([STORED]);
    const first = [write("a", "b"), write("c"), write("d")];
    await lostOnce;
    // Let the failure propagate.
    await new Promise((resolve) => setImmediate(resolve));
    const late = write("e");
    expect((await Promise.all([...first, late])).flat()).toEqual([STORED, STORED, STORED, STORED, STORED]);
    expect(stored).toEqual(["0", "a", "b", "c", "d", "e"]);
    expect(sequences.slice(3)).toEqual(["1/1", "1/2", "1/3", "1/4", "1/5"]);
  });

  it("does not fail new writes first while its broker is down", async () => {
    const { write, stored, sequences, lostOnce } = brokerWith(["lost"], [["retry.backoff.ms", "50"]], 3);
    const first = write("a");
    await lostOnce;
    await new Promise((resolve) => setImmediate(resolve));
    expect((await Promise.all([first, write("b")])).flat()).toEqual([STORED, STORED]);
    expect(stored).toEqual(["a", "b"]);
    expect(sequences).toEqual(["1/0", "1/1"]);
  });

  it("keeps the order of held-back batches while its broker is down", async () => {
    const { write, stored } = brokerWith(["lost"], [], 3);
    expect((await Promise.all([write("a", "b"), write("c")])).flat()).toEqual([STORED, STORED, STORED]);
    expect(stored).toEqual(["a", "b", "c"]);
  });

  it("holds back new writes when one leader is lost and another has not responded", async () => {
    const { write, stored, disconnect, respondSlow } = twoLeaders();
    const first = write([0, "a"], [1, "x"]);
    await new Promise((resolve) => setImmediate(resolve));
    disconnect();
    await new Promise((resolve) => setImmediate(resolve));
    const late = write([0, "c"]);
    for (let tick = 0; tick < 10; tick++) await new Promise((resolve) => setImmediate(resolve));
    expect(stored).toEqual(["x"]);
    respondSlow();
    expect((await Promise.all([first, late])).flat()).toEqual([STORED, STORED, STORED]);
    expect(stored).toEqual(["x", "a", "c"]);
  });

  // A broker accepts any sequence number from a producer that it does not know.
  it.each([
    ["of one write", [["a", "b", "c"]]],
    ["of several writes", [["a"], ["b"], ["c"]]],
  ])("does not let later batches overtake the retry of a producer id's first batch: batches %s", async (_, writes) => {
    const { write, stored, sequences } = brokerWith([3]);
    await Promise.all(writes.map((texts) => write(...texts)));
    expect(stored).toEqual(["a", "b", "c"]);
    expect(sequences).toEqual(["1/0", "1/1", "1/2"]);
  });

  it("waits only for the first batch's response", async () => {
    const { write, sequences, inFlight } = brokerWith(["stored", "lost", "lost", "lost"]);
    await Promise.all([write("a"), write("b", "c"), write("d")]);
    expect(inFlight()).toBe(3);
    expect(sequences).toEqual(["1/0", "1/1", "1/2", "1/3"]);
  });

  it("keeps the sequence numbers after an ambiguous error", async () => {
    const { write, sequences } = brokerWith([20, 7, 19]);
    expect(await write("a")).toEqual([STORED]);
    expect(sequences).toEqual(["1/0"]);
  });

  it("renumbers the batches after a rejected one", async () => {
    const { write, stored, sequences } = brokerWith(["stored", 10]);
    expect(await write("a")).toEqual([STORED]);
    expect(await write("b")).toEqual([{ type: "rejected", code: 10 }]);
    expect(await write("c")).toEqual([STORED]);
    expect(stored).toEqual(["a", "c"]);
    expect(sequences).toEqual(["1/0", "2/0"]);
  });

  it.each([
    ["rejected", 10],
    ["failed", 29],
  ])("withholds the keyed batches that are in transit behind a %s one", async (type, code) => {
    const { write, stored, sequences } = brokerWith(["stored", "stored", code]);
    const results = await write("A", "B", "C", "D", "E");
    expect(results.map((result) => result.type).sort()).toEqual([type, "stored", "stored", "withheld", "withheld"]);
    expect(stored).toEqual(["A", "B"]);
    expect(sequences).toEqual(["1/0", "1/1", "1/3", "1/4"]);
  });

  it("reports its retries, times out and continues with a new producer id", async () => {
    const { producer, write, sequences, lostOnce } = brokerWith(new Array<Behavior>(1000).fill("lost"), [
      ["delivery.timeout.ms", "30"],
    ]);
    const sent = write("a");
    await lostOnce;
    await new Promise((resolve) => setImmediate(resolve));
    expect(producer.retryCause).toMatch(/lost the connection/);
    expect(await sent).toEqual([{ type: "failed", error: expect.objectContaining({ code: "MQB_CONNECTION_LOST" }) }]);
    expect(producer.retryCause).toBeUndefined();
    expect(sequences).toEqual([]);
  });

  it("does not retry after close", async () => {
    const { producer, write } = brokerWith(["lost"]);
    const sent = write("a");
    producer.client.close = () => {};
    producer.close();
    expect(await sent).toEqual([{ type: "failed", error: expect.objectContaining({ kind: "connection" }) }]);
  });
});

it("a producer without idempotence leaves retries to the route", async () => {
  const { write } = brokerWith(["stored, response lost"], [["enable.idempotence", "false"]]);
  expect(await write("a")).toEqual([
    { type: "failed", error: expect.objectContaining({ code: "MQB_CONNECTION_LOST" }) },
  ]);
});
