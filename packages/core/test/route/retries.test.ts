import { describe, expect, it, vi } from "vitest";
import { ACCEPTED, failed, type Message, MqbError, sleep } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { type HarnessOptions, harness } from "../fakes/harness.ts";
import type { FakeLogger } from "../fakes/logger.ts";
import { FakePartition, PARTITION } from "../fakes/partition.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher, type Send } from "../fakes/publisher.ts";

const KEYED = { idempotent: { key: ["payload:id"], values: ["payload"] } } as const;
const DEAD_LETTER = { dead_letter: { dead: {} } };

const offsets = (length: number) => Array.from({ length }, (_, offset) => String(offset));
const failing =
  (isPoison: (offset: number) => boolean): Send =>
  (batch) =>
    [...batch].map((message) => (isPoison(Number(message.text())) ? failed(new Error("HTTP 500")) : ACCEPTED));

async function start(
  length: number,
  send: Send,
  options: Pick<HarnessOptions<never, never>, "route" | "handler" | "run" | "input" | "output"> = {},
) {
  const partition = new FakePartition(length);
  const dead = new FakePublisher();
  const h = harness({
    consumer: (context) => partition.open(context),
    input: PARTITION,
    publisher: new FakePublisher(send),
    endpoints: { dead: sink(() => dead) },
    ...options,
  });
  await h.route.start();
  return { ...h, partition, dead };
}

describe("a message that always fails", () => {
  it("is retried alone, and reported for as long as it fails", async () => {
    const { clock, publisher, partition, route, log } = await start(
      800,
      failing((offset) => offset === 5),
    );
    await clock.advance(600_000);

    expect(publisher.texts.filter((text) => text !== "5")).toHaveLength(799);
    expect(publisher.texts.length).toBeLessThan(880);
    expect(partition.committed).toBe(5);
    expect(route.status()).toMatchObject({ healthy: false, error: "offset 5 keeps failing: HTTP 500" });
    // One warning a minute.
    expect(log.at("warn").filter((line) => line.includes("offset 5"))).toHaveLength(10);
  });

  it("does not repeat its successors after a rebalance", async () => {
    const { clock, publisher, partition } = await start(
      800,
      failing((offset) => offset === 5),
    );
    await clock.advance(1000);
    partition.revoke("release");
    await clock.advance(100);
    partition.resume();
    await clock.advance(5000);

    expect(partition.uncommittedDeliveries).toBe(2);
    expect(publisher.texts.filter((text) => text !== "5")).toHaveLength(799);
  });

  it("holds back later messages once the window is full", async () => {
    const route = { batch_size: 10, commit_concurrency_limit: 3 };
    const { clock, publisher } = await start(
      800,
      failing((offset) => offset === 5),
      { route },
    );
    await clock.advance(60_000);
    expect(new Set(publisher.texts).size).toBe(40);
  });

  it("is not overtaken in the handler if the sink replaces by key", async () => {
    const handled = new Set<string>();
    const handler = (message: Message) => {
      handled.add(message.text());
      return message.text() === "3" ? Promise.reject(new Error("bug")) : message;
    };
    const { clock, publisher, partition } = await start(800, () => undefined, { output: KEYED, handler });
    await clock.advance(60_000);
    expect([[...handled], publisher.texts, partition.committed]).toEqual([offsets(4), offsets(3), 3]);
  });

  it("becomes the only letter, although it fails whole writes", async () => {
    const send: Send = (batch) =>
      [...batch].some((one) => one.text() === "70") ? Promise.reject(new Error("x")) : undefined;
    const { clock, dead, partition, publisher } = await start(800, send, { output: KEYED, route: DEAD_LETTER });
    await clock.advance(30_000);

    expect([dead.texts, partition.committed]).toEqual([["70"], 800]);
    expect(publisher.sent.filter((texts) => !texts.includes("70")).flat()).toEqual(offsets(800).toSpliced(70, 1));
  });
});

it("records that overtook a failed one in a keyed sink are written again after it", async () => {
  let failures = 2;
  const { clock, publisher } = await start(
    3,
    failing((offset) => offset === 1 && failures-- > 0),
    { output: KEYED },
  );
  await clock.advance(1000);
  expect(publisher.sent).toEqual([["0", "1", "2"], ["1"], ["1"], ["2"]]);
});

it("the status lists a repeated failure after the route has recovered", async () => {
  let failures = 4;
  const { clock, route } = await start(
    1,
    failing(() => failures-- > 0),
  );
  await clock.advance(1000);
  expect(route.status()).toMatchObject({ healthy: true, recentErrors: [{ step: "output", error: "HTTP 500" }] });
});

describe("dead letters", () => {
  it("are limited to one a minute after 100 in a row", async () => {
    let isBroken = true;
    const { clock, dead, route, partition } = await start(
      120,
      failing(() => isBroken),
      { route: DEAD_LETTER },
    );
    await clock.advance(60_000);
    expect([dead.texts.length, route.status().healthy]).toEqual([100, false]);
    await clock.advance(60_000);
    expect(dead.texts).toHaveLength(101);

    isBroken = false;
    await clock.advance(10_000);
    expect([partition.committed, route.status().healthy]).toEqual([120, true]);
  });

  it.each([
    [2, true],
    [3, false],
  ])("after %i in a row, leave the route healthy: %s", async (length, healthy) => {
    const { clock, dead, route } = await start(
      length,
      failing(() => true),
      { route: DEAD_LETTER },
    );
    await clock.advance(30_000);
    expect([dead.texts, route.status().healthy]).toEqual([offsets(length), healthy]);
  });

  it("do not slow an ordered route down if ten bad messages are adjacent", async () => {
    const isBad = (text: string) => Number(text) >= 10 && Number(text) < 20;
    const handler = (message: Message) => (isBad(message.text()) ? Promise.reject(new TypeError("bug")) : message);
    const options = { output: KEYED, handler, route: { ...DEAD_LETTER, concurrency: 16 } };
    const { clock, dead, publisher, route } = await start(100, () => undefined, options);

    // The ten attempts of each take 10.22 s.
    await clock.advance(103_000);
    expect(dead.texts).toEqual(offsets(100).filter(isBad));
    expect(publisher.texts).toEqual(offsets(100).filter((text) => !isBad(text)));
    expect(route.status().healthy).toBe(true);
  });

  it.each([
    { bad: 3, good: 0, outcome: "completed", letters: 3, committed: 3 },
    { bad: 4, good: 0, outcome: "failed", letters: 4, committed: 4 },
    { bad: 100, good: 1, outcome: "completed", letters: 100, committed: 101 },
    { bad: 101, good: 1, outcome: "failed", letters: 100, committed: 100 },
  ])("leave a drain of $bad bad messages and then $good good ones $outcome", async ({ bad, good, ...expected }) => {
    const { clock, route, dead, partition } = await start(
      bad + good,
      failing((offset) => offset < bad),
      { output: KEYED, route: { ...DEAD_LETTER, exit_on_empty: true, max_attempts: 1, batch_size: 1 } },
    );
    const { outcome } = await clock.run(route.done);
    expect({ outcome, letters: dead.texts.length, committed: partition.committed }).toEqual(expected);
  });

  it("are named in the error of a drain that ends in their streak", async () => {
    const { clock, route } = await start(
      5,
      failing(() => true),
      { route: { ...DEAD_LETTER, exit_on_empty: true } },
    );
    expect((await clock.run(route.done)).error).toMatchObject({
      code: "MQB_CORE_TARGET_BROKEN",
      message: expect.stringContaining("5 messages in a row"),
      cause: { message: "HTTP 500" },
    });
  });

  it("are not limited if messages between them succeed", async () => {
    const route = { ...DEAD_LETTER, exit_on_empty: true };
    const h = await start(
      100,
      failing((offset) => offset % 10 === 0),
      { route },
    );
    expect(await h.clock.run(h.route.done)).toMatchObject({ outcome: "completed", accounting: { deadLettered: 10 } });
  });

  it("do not fail a drain if they are adjacent, but many messages of their send succeed", async () => {
    const notFound = () => failed(new MqbError("MQB_TEST", "retryable", "HTTP 404", { exhausted: true }));
    const send: Send = (batch) => Array.from(batch, (message) => (Number(message.text()) < 4 ? notFound() : ACCEPTED));
    const { clock, route, dead, publisher } = await start(50, send, { route: { ...DEAD_LETTER, exit_on_empty: true } });

    expect(await clock.run(route.done)).toMatchObject({ outcome: "completed", accounting: { delivered: 46 } });
    expect([publisher.sent, dead.texts]).toEqual([[offsets(50)], offsets(4)]);
  });
});

it("a queue gets one nack a minute after 100 in a row, until a message succeeds", async () => {
  let fails = (_offset: number) => true;
  const consumer = new FakeConsumer(offsets(105).map((text) => [text]));
  const publisher = new FakePublisher(failing((offset) => fails(offset)));
  const { route, clock } = harness({ consumer, publisher, route: { max_attempts: 2 } });
  await route.start();

  // The route pauses for up to a second after each nack.
  await clock.advance(120_000);
  expect([consumer.nacked, route.status().healthy]).toEqual([offsets(100), false]);
  await clock.advance(59_000);
  expect([consumer.nacked.length, route.status().healthy]).toEqual([101, false]);
  await clock.advance(59_000);
  expect([consumer.nacked.length, route.status().healthy]).toEqual([102, false]);

  const [first, second, last] = offsets(105).filter((text) => !consumer.nacked.includes(text));
  fails = (offset) => String(offset) === last;
  await clock.advance(21_000);
  expect([consumer.acked.toSorted(), route.status().healthy]).toEqual([[first, second], true]);
  expect(consumer.nacked.slice(102)).toEqual([last]);
});

describe("the log of a failing route", () => {
  const recoveries = (log: FakeLogger) => log.at("info").filter((line) => line.includes("recovered"));

  it("has one warning, another after a minute or for a new cause, and then the recovery", async () => {
    let cause: string | undefined = "HTTP 500";
    const { clock, log } = await start(1, () => (cause ? Promise.reject(new Error(cause)) : undefined));
    await clock.advance(59_000);
    expect(log.at("warn")).toEqual(["offset 0 failed: HTTP 500; retrying"]);

    await clock.advance(11_000);
    expect(log.at("warn").slice(1)).toEqual([expect.stringMatching(/failed \d+ times: HTTP 500/)]);

    cause = "disk full";
    await clock.advance(20_000);
    expect(log.at("warn").slice(2)).toEqual([expect.stringContaining("disk full")]);
    expect(recoveries(log)).toEqual([]);

    cause = undefined;
    await clock.advance(120_000);
    expect([log.at("warn").length, recoveries(log)]).toEqual([3, ["recovered after 91 s"]]);
  });

  // Node's timers can fire a fraction of a millisecond before the monotonic clock reaches their time.
  it.each([0, 0.5])("has the recovery after a reconnect to an idle source (timers %d ms early)", async (earlyMs) => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    let opened = 0;
    const consumer = () => new FakeConsumer(++opened <= 2 ? [new MqbError("X", "connection", "away")] : []);
    const { route, clock, log } = harness({ consumer, route: { reconnect_interval_ms: 100 } });
    const timer = clock.timer.bind(clock);
    clock.timer = (ms, fn) => timer(ms - earlyMs, fn);

    await route.start();
    await clock.advance(120_000);
    expect([log.at("warn"), recoveries(log)]).toEqual([["away; retrying"], ["recovered after 3 s"]]);
  });

  it("has one short warning for an outage whose network error changes", async () => {
    const outage = (code: string) => {
      const cause = Object.assign(new Error(`connect ${code} 10.0.0.1:5432`), { code });
      return new MqbError("X", "connection", "db is unavailable", { cause, hint: "check the address" });
    };
    const errors = [outage("ECONNRESET"), outage("ECONNREFUSED")];
    const consumer = () => new FakeConsumer(errors.splice(0, 1));
    const { route, clock, log } = harness({ consumer, route: { reconnect_interval_ms: 100 } });

    await route.start();
    await clock.advance(120_000);

    expect(log.lines.filter(({ level }) => level === "warn")).toEqual([
      { level: "warn", message: "db is unavailable (ECONNRESET); retrying", fields: { code: "X", route: "r" } },
    ]);
  });

  it("has no recovery after a mere dead letter", async () => {
    const { clock, log, dead } = await start(
      1,
      failing(() => true),
      { route: DEAD_LETTER },
    );
    await clock.advance(120_000);
    expect([dead.texts, recoveries(log)]).toEqual([["0"], []]);
  });

  it("has one warning at a stop, which names the first failing record", async () => {
    const { clock, log, route } = await start(
      20,
      failing((offset) => offset === 5 || offset === 9),
    );
    await clock.advance(30_000);
    const before = log.at("warn").length;
    await clock.run(route.stop());
    expect(log.at("warn").slice(before)).toEqual([
      "stopping while offset 5 is failing, so it and the messages after it will be delivered again",
    ]);
  });

  it.each([
    [
      { run: { letterFile: false } },
      [],
      ["stopping while offset 1 is failing, and the source may not deliver it again"],
    ],
    [{}, ["1"], []],
    [{ route: DEAD_LETTER }, ["1"], []],
  ])("has a warning or a letter if a stop loses a failing message (%j)", async (options, letters, warnings) => {
    const { clock, log, route, dead, saved } = await start(
      3,
      failing((offset) => offset === 1),
      { ...options, input: { ...PARTITION, redelivery: "in-process" } },
    );
    await clock.advance(1000);
    await clock.run(route.stop());
    expect([...dead.texts, ...saved]).toEqual(letters);
    expect(log.at("warn").filter((text) => text.includes("stopping"))).toEqual(warnings);
  });
});

it.each([
  ["an unreachable server", new MqbError("X", "retryable", "down", { outage: "unreachable" })],
  ["a lost connection", new MqbError("X", "connection", "down")],
])("%s makes no letter, and neither reorders messages nor repeats the handler", async (_, error) => {
  let isDown = true;
  let calls = 0;
  const written: string[] = [];
  const send: Send = (batch) =>
    isDown ? Promise.reject(error) : void written.push(...[...batch].map((one) => one.text()));
  const handler = (message: Message) => {
    calls += 1;
    return message;
  };
  const { clock, dead, route } = await start(20, send, { route: { ...DEAD_LETTER, batch_size: 5 }, handler });
  await clock.advance(300_000);
  expect(route.status().healthy).toBe(false);

  isDown = false;
  await clock.advance(20_000);
  expect([dead.texts, written, calls, route.status().healthy]).toEqual([[], offsets(20), 20, true]);
});

it.each([
  ["kept", "all", "effectively_once", /the key id$/],
  ["single-reader", "all", "effectively_once", /provided that the source source has no other reader$/],
  ["none", "none", "at_least_once", /is unordered/],
] as const)("a source whose order is %s gives a keyed sink the order %s and %s", (order, scope, level, reason) => {
  const { plan } = harness({ input: { order }, output: KEYED }).route;
  expect(plan).toMatchObject({ order: { scope }, guarantee: { level, reason: expect.stringMatching(reason) } });
});

describe("a sink that makes a request per message", () => {
  /** Like `http`, it skips the rest of a batch after five outages in a row. */
  async function startApi(length: number, errorOf: (offset: number) => MqbError | undefined) {
    const accepted: string[] = [];
    const skipped = failed(new MqbError("MQB_NOT_ATTEMPTED", "connection", "skipped"));
    const api = new FakePublisher((batch) => {
      let outages = 0;
      return Array.from(batch, (message) => {
        if (outages === 5) return skipped;
        const error = errorOf(Number(message.text()));
        outages = error?.outage ? outages + 1 : 0;
        if (!error) accepted.push(message.text());
        return error ? failed(error) : ACCEPTED;
      });
    });

    const partition = new FakePartition(length);
    const dead = new FakePublisher();
    const h = harness({
      consumer: (context) => partition.open(context),
      input: PARTITION,
      publisher(context) {
        context.slowStep(5);
        return api;
      },
      output: { ordered: false },
      endpoints: { dead: sink(() => dead) },
      route: DEAD_LETTER,
    });
    await h.route.start();
    await h.clock.advance(30_000);
    return { accepted, dead, api };
  }

  const gatewayTimeout = () => new MqbError("MQB_TEST", "retryable", "HTTP 504", { outage: "overloaded" });
  const notFound = () => new MqbError("MQB_TEST", "retryable", "HTTP 404", { exhausted: true });

  it("gets the messages behind adjacent ones that look like an outage", async () => {
    const { accepted, dead } = await startApi(100, (offset) => (offset < 20 ? gatewayTimeout() : undefined));
    expect([accepted, dead.texts]).toEqual([offsets(100).slice(20), []]);
  });

  it("gets few requests during a real outage", async () => {
    let requests = 0;
    await startApi(500, () => {
      requests += 1;
      return gatewayTimeout();
    });
    expect(requests).toBeLessThan(80);
  });

  it("has a message dead-lettered whose error is exhausted", async () => {
    const { accepted, dead } = await startApi(100, (offset) => (offset === 5 ? notFound() : undefined));
    expect([accepted.length, dead.texts]).toEqual([99, ["5"]]);
  });

  it("has only 100 dead-lettered if it rejects all", async () => {
    expect((await startApi(300, notFound)).dead.texts).toEqual(offsets(100));
  });

  it("is not considered broken by adjacent failures that many messages have passed", async () => {
    const serverError = () => new MqbError("MQB_TEST", "retryable", "HTTP 500");
    const { dead } = await startApi(100, (offset) => (offset < 6 ? serverError() : undefined));
    expect(dead.texts.toSorted()).toEqual(offsets(6));
  });
});

describe("an outage of one message", () => {
  const overloaded = new MqbError("MQB_TEST", "retryable", "HTTP 504", { outage: "overloaded" });

  /** Another message arrives each second, and succeeds unless `isDown` says otherwise. */
  async function runBesideOthers(error: MqbError, isDown = (_offset: number) => false) {
    const arrival = (text: string) => () => sleep(clock, 1000).then(() => consumer.deliver([text]));
    const consumer: FakeConsumer = new FakeConsumer(offsets(80).map(arrival));
    const dead = new FakePublisher();
    const fails = (offset: number) => offset === 0 || isDown(offset);
    const send: Send = (batch) => Array.from(batch, (one) => (fails(Number(one.text())) ? failed(error) : ACCEPTED));
    const { route, clock } = harness({
      consumer,
      publisher(context) {
        context.slowStep(5);
        return new FakePublisher(send);
      },
      output: { ordered: false },
      endpoints: { dead: sink(() => dead) },
      route: { ...DEAD_LETTER, max_attempts: 3 },
    });
    await route.start();
    await clock.advance(120_000);
    return { letters: dead.texts, delivered: route.status().accounting.delivered };
  }

  it("uses attempts if the server is overloaded only for that one", async () => {
    expect(await runBesideOthers(overloaded)).toEqual({ letters: ["0"], delivered: 79 });
  });

  it("uses no further attempts once the others fail too", async () => {
    expect(await runBesideOthers(overloaded, (offset) => offset > 1)).toEqual({ letters: [], delivered: 1 });
  });

  it.each([
    ["throttles it", new MqbError("MQB_THROTTLED", "retryable", "HTTP 429")],
    ["is unreachable", new MqbError("MQB_TEST", "retryable", "refused", { outage: "unreachable" })],
  ])("uses no attempts if the server %s", async (_, error) => {
    expect(await runBesideOthers(error)).toEqual({ letters: [], delivered: 79 });
  });
});

it("makes no letter while the handler's connection is refused", async () => {
  const handler = (): never => {
    throw new TypeError("fetch failed", { cause: Object.assign(new Error("refused"), { code: "ECONNREFUSED" }) });
  };
  const { clock, dead, route } = await start(3, () => undefined, { route: DEAD_LETTER, handler });
  await clock.advance(120_000);

  expect([dead.texts, route.status().healthy]).toEqual([[], false]);
});

it("keeps the order of change events that the output only passes on", async () => {
  let hasFailed = false;
  const handler = (message: Message): Message => {
    if (message.text() !== "1" || hasFailed) return message;
    hasFailed = true;
    throw new Error("busy");
  };
  const options = {
    input: { ...PARTITION, changes: true },
    output: { ordered: false, replies: false },
    handler,
  };
  const { clock, publisher } = await start(3, () => undefined, options);
  await clock.advance(1000);

  expect(publisher.texts).toEqual(offsets(3));
});
