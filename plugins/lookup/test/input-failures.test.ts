import { createBridge, createRegistry } from "@mqb/core";
import { type InputCapabilities, Message, type OpenContext, type Publisher, sleep } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { CollectingPublisher, FakeClock, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { CONFIG, FakeEndpoint } from "./setup.ts";

const WITH_LETTERS = { dead_letter: { letters: {} }, max_attempts: 3 };
const numberOf = (message: Message): number => (message.json() as { n: number }).n;

/** Responds with an HTTP status for the given messages. */
function failing(status: number, ...numbers: number[]): FakeEndpoint {
  const failure = new Message("", { http_status_code: String(status) });
  return new FakeEndpoint((request) => (numbers.includes(numberOf(request)) ? failure : "1"));
}

async function start(remote: Publisher, options = {}, input: Partial<InputCapabilities> = {}, clock = new FakeClock()) {
  const source = new ScriptedConsumer();
  const sink = new CollectingPublisher();
  const letters = new CollectingPublisher();
  const openSource = vi.fn((_: unknown, _context: OpenContext) => source);
  const fakes = fakePlugin({
    source: { consumer: openSource, input },
    sink: { publisher: sink },
    letters: { publisher: letters },
    remote: { publisher: remote, output: { readOnly: true } },
  });
  const route = createBridge({ registry: createRegistry([fakes, standard, plugin]), clock }).route<unknown>("r", {
    input: { source: {}, middlewares: [{ lookup: CONFIG }] },
    output: { sink: {} },
    ...options,
  });
  const run = async (ms: number): Promise<void> => {
    for (let step = 0; step < 50; step++) await clock.advance(ms / 50);
  };
  const stop = () => Promise.all([route.stop(), run(10_000)]);
  await route.start();
  onTestFinished(async () => void (await stop()));

  return {
    route,
    letters,
    openSource,
    run,
    stop,
    push: (length: number) => source.push(Array.from({ length }, (_, n) => new Message(JSON.stringify({ n })))),
    written: () => sink.messages.map(numberOf),
    committed: async () => (await source.deliveries[0]!.committed).map(({ type }) => type).join(),
  };
}

it.each([
  [500, 3],
  [400, 1],
])("repeats only the lookups that get %i, and makes one letter of each", async (status, attempts) => {
  const poison = [1, 3, 5, 7];
  const remote = failing(status, ...poison);
  const lab = await start(remote, WITH_LETTERS);
  lab.push(9);
  await lab.run(2000);

  expect(lab.written()).toEqual([0, 2, 4, 6, 8]);
  expect(remote.requests).toHaveLength(5 + poison.length * attempts);
  expect(lab.letters.messages.map(numberOf)).toEqual(poison);
  expect(lab.letters.messages[0]!.metadata.get("mqb.dlq.attempts")).toBe(String(attempts));
  expect(await lab.committed()).toBe(new Array(9).fill("ack").join());
  expect(lab.route.status().accounting).toMatchObject({ received: 9, deadLettered: 4, filtered: 0, inFlight: 0 });
  expect(lab.openSource).toHaveBeenCalledOnce();
});

it.each([401, 503])("waits during HTTP %i, unhealthy and without letters, and keeps the order", async (status) => {
  const remote = failing(status, 1, 2, 4);
  const lab = await start(remote, WITH_LETTERS);
  lab.push(5);
  await lab.run(120_000);
  expect([lab.written(), lab.route.status().healthy]).toEqual([[0], false]);

  remote.respond = () => "1";
  await lab.run(20_000);
  expect([lab.written(), lab.route.status().healthy]).toEqual([[0, 1, 2, 3, 4], true]);
  expect(lab.letters.messages).toEqual([]);
});

it("repeats a lookup after the delays of the route's retry", async () => {
  const clock = new FakeClock();
  const times: number[] = [];
  const remote = new FakeEndpoint((request) => {
    if (numberOf(request) !== 1) return "1";
    times.push(clock.monotonic());
    return new Message("", { http_status_code: "500" });
  });
  const retry = { after: ["1s", "1m", "10m"], store: "none" };
  const lab = await start(remote, { retry, dead_letter: { letters: {} } }, {}, clock);
  lab.push(3);
  await lab.run(700_000);

  expect(times).toEqual([0, 1000, 61_000, 661_000]);
  expect([lab.written(), lab.letters.messages.map(numberOf)]).toEqual([[0, 2], [1]]);
});

it("leaves a message at the source if its letter is not written", async () => {
  const lab = await start(failing(400, 1), WITH_LETTERS);
  lab.letters.failWhen(() => new Error("the disk is full"));
  lab.push(3);
  await lab.run(50);
  expect(await lab.committed()).toBe("ack,nack,nack");
});

it("returns only the failing message to a queue without an order, after max_attempts", async () => {
  const lab = await start(failing(500, 1));
  lab.push(3);
  await lab.run(5000);
  expect(lab.written()).toEqual([0]);

  await lab.run(10_000);
  expect(await lab.committed()).toBe("ack,nack,ack");
});

it("fails a drain without dead_letter after max_attempts", async () => {
  const lab = await start(failing(500, 1), { exit_on_empty: true, max_attempts: 3 });
  lab.push(3);
  await lab.run(5000);
  expect(await lab.route.done).toMatchObject({ outcome: "failed" });
  expect(await lab.committed()).toBe("ack,nack,nack");
});

it("ends its retries at a rebalance", async () => {
  const lab = await start(failing(503, 1), WITH_LETTERS, { orderedCommit: true });
  lab.push(3);
  await lab.run(5000);
  lab.openSource.mock.calls[0]![1].acks.ownership!.release();
  expect(await lab.committed()).toBe("ack,nack,nack");
  expect(lab.letters.messages).toEqual([]);
});

it("writes nothing that another reader took over during the lookup", async () => {
  const remote = failing(500);
  remote.hold();
  const lab = await start(remote, {}, { orderedCommit: true });
  lab.push(2);
  await remote.sent(2);

  const { acks } = lab.openSource.mock.calls[0]![1];
  acks.ownership!.lose();
  acks.ownership!.resume();
  remote.release();
  expect(await lab.committed()).toBe("nack,nack");
  expect(lab.written()).toEqual([]);
});

it("publishes slow lookups as they finish, and keeps them at a stop", async () => {
  const clock = new FakeClock();
  const remote = failing(500);
  const slow: Publisher = { send: (batch) => sleep(clock, 200).then(() => remote.send(batch)), close: async () => {} };
  const lab = await start(slow, {}, {}, clock);
  lab.push(500);
  await lab.run(900);
  expect(lab.written().length).toBeGreaterThan(0);

  await lab.stop();
  expect(remote.requests.length).toBeLessThan(200);
  expect(lab.written()).toEqual(remote.requests.map(numberOf));
});
