import { describe, expect, it } from "vitest";
import { ACCEPTED, failed, type HandlerOptions, type Message, MqbError, type Outcome, sleep } from "../../src/index.ts";
import { harness } from "../fakes/harness.ts";
import { FakePartition, PARTITION } from "../fakes/partition.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const SKIPPED = failed(new MqbError("MQB_NOT_ATTEMPTED", "connection", "skipped"));

interface Setup {
  readonly handlerMs?: (offset: number) => number;
  readonly sinkMs?: number;
  readonly key?: HandlerOptions["key"];
  readonly input?: object;
  readonly route?: object;
  readonly length?: number;
}

async function start({ handlerMs, sinkMs, key, input, route, length = 1000 }: Setup) {
  const log = new FakePartition(length);
  const handled: string[] = [];
  const written: string[] = [];
  const handler = async (message: Message): Promise<Message> => {
    handled.push(message.text());
    const ms = handlerMs?.(Number(message.text()));
    if (ms) await sleep(h.clock, ms);
    return message;
  };
  const h = harness({
    consumer: (context) => log.open(context),
    input: { ...PARTITION, ...input },
    route: { ...route },
    publisher(context) {
      const step = sinkMs ? context.slowStep(1) : undefined;
      return new FakePublisher(async (batch) => {
        const slice = step?.begin();
        const outcomes = new Array<Outcome>(batch.length).fill(SKIPPED);
        for (let index = 0; index < batch.length && !slice?.isOver(index); index++) {
          written.push(batch.at(index).text());
          if (sinkMs) await sleep(context.clock, sinkMs);
          outcomes[index] = ACCEPTED;
        }
        slice?.end();
        return outcomes;
      });
    },
    handler: handlerMs && { run: handler, key },
  });
  await h.route.start();
  return { ...h, log, handled, written };
}

describe.each<[string, Setup]>([
  ["a slow handler", { handlerMs: () => 50 }],
  ["a slow sink", { sinkMs: 50 }],
  ["a fast handler and a slow sink", { handlerMs: () => 0, sinkMs: 50 }],
  ["a handler that becomes slow", { handlerMs: (offset) => (offset < 600 ? 0 : 50) }],
])("a route with %s", (_, setup) => {
  it("acknowledges about once a second", async () => {
    const { clock, log, route } = await start(setup);
    for (let round = 0; round < 4; round++) {
      const before = log.committed;
      await clock.advance(1500);
      expect(log.committed - before).toBeGreaterThanOrEqual(9);
    }
    await clock.run(route.stop());
  });

  it("starts nothing after a stop, and acknowledges all that it has started", async () => {
    const { clock, log, route, handled, written } = await start(setup);
    await clock.advance(2225);
    const started = Math.max(handled.length, written.length);

    const result = await clock.run(route.stop());

    expect([written.length, log.committed, result.accounting.delivered]).toEqual([started, started, started]);
    expect([result.abandoned, result.accounting.inFlight, clock.pending]).toEqual([undefined, 0, 0]);
  });
});

it("a stop closes the gaps between the keys of a concurrent handler", async () => {
  const key = (message: Message) => Number(message.text()) % 2;
  const handlerMs = (offset: number) => (offset % 2 === 0 ? 50 : 20);
  const { clock, log, route, handled } = await start({ handlerMs, key, route: { concurrency: 2 } });
  await clock.advance(1000);
  await clock.run(route.stop());
  expect(log.committed).toBe(handled.length);
});

it.each([500, 5000])("a stop after %i ms closes the gaps between concurrent batches", async (ms) => {
  const { clock, log, route, handled } = await start({ handlerMs: () => 150, route: { concurrency: 4 } });
  await clock.advance(ms);
  await clock.run(route.stop());
  expect(log.committed).toBe(handled.length);
});

it("a few slow calls do not leave a concurrent handler idle", async () => {
  const handlerMs = (offset: number) => (offset % 50 === 7 ? 3000 : 50);
  const { clock, route, handled } = await start({ handlerMs, route: { concurrency: 20 }, length: 5000 });
  await clock.advance(30_000);
  expect(handled.length).toBeGreaterThan(4500);
  await clock.run(route.stop());
});

it("a handler that is busy leaves the other messages to further readers", async () => {
  const setup = { handlerMs: () => 1000, input: { orderedCommit: false }, route: { concurrency: 16, batch_size: 20 } };
  const { clock, route } = await start(setup);
  await clock.advance(500);
  expect(route.status().accounting.received).toBe(40);
  await clock.run(route.stop());
});

it("a stop finishes the received messages of a source that cannot redeliver", async () => {
  const { clock, route, written } = await start({ handlerMs: () => 50, length: 40, input: { redelivery: "none" } });
  await clock.advance(100);
  await clock.run(route.stop());
  expect(written).toHaveLength(40);
});

it.each([
  ["release", 11],
  ["lose", 0],
] as const)("after ownership.%s, no call starts and %i results are written", async (how, count) => {
  const { clock, log, route, handled, written } = await start({ handlerMs: () => 50, length: 30 });
  await clock.advance(525);

  log.revoke(how);
  await clock.advance(100);
  expect([handled.length, written.length, log.committed, log.uncommittedDeliveries]).toEqual([11, count, count, 0]);

  log.resume();
  await clock.advance(5000);
  expect([written.length, log.committed]).toEqual([30, 30]);
  expect(route.status()).toMatchObject({ healthy: true, reconnects: 0 });
  await clock.run(route.stop());
});
