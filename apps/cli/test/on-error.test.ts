import aggregate from "@mqb/aggregate";
import compression from "@mqb/compression";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, type InputCapabilities, Message } from "@mqb/core/plugin";
import encryption from "@mqb/encryption";
import expression from "@mqb/expression";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, recordingLogger, ScriptedConsumer, TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it } from "vitest";

const PLUGINS = [standard, aggregate, compression, encryption, expression, lookup, transform];
const KEY = Buffer.alloc(32, 7).toString("base64");
const RESPONDER = { responder: {} };

interface Case {
  readonly options: object;
  /** The output middleware that creates valid payloads. */
  readonly encoder?: object;
  /** Whether it has the values `fail` and `drop`. */
  readonly hasOnError: boolean;
  /** Whether an unset `on_error` leaves the decision to the route. */
  readonly followsRoute: boolean;
}

const CASES: Readonly<Record<string, Case>> = {
  filter: { options: { expression: "v > 0" }, hasOnError: true, followsRoute: false },
  compression: { options: {}, encoder: { compression: {} }, hasOnError: true, followsRoute: false },
  unpack: { options: {}, encoder: { pack: {} }, hasOnError: true, followsRoute: false },
  encryption: { options: { key: KEY }, encoder: { encryption: { key: KEY } }, hasOnError: true, followsRoute: true },
  aggregate: {
    options: { consistency: "single_writer", key: "${payload:v}", into: "a", fields: { n: "count" } },
    hasOnError: true,
    followsRoute: true,
  },
  lookup: { options: { from: RESPONDER, into: "r" }, hasOnError: true, followsRoute: true },
  transform: { options: { mapping: { w: "$.v" } }, hasOnError: false, followsRoute: true },
  split: { options: { path: "parts" }, hasOnError: false, followsRoute: true },
};

/** Drains a valid message, an invalid one and another valid one through an input middleware. */
async function run(name: string, options: object, route: object = {}, input: Partial<InputCapabilities> = {}) {
  const source = new ScriptedConsumer();
  const [sink, encoded] = [new CollectingPublisher(), new CollectingPublisher()];
  const responder = {
    send: async (batch: Iterable<Message>) => Array.from(batch, (message) => ({ type: "replied", message }) as const),
    close: async () => {},
  };
  const fakes = fakePlugin({
    source: { consumer: source, input },
    sink: { publisher: sink },
    encoded: { publisher: encoded },
    responder: { publisher: responder },
  });
  await using dir = await TempDir.create();
  const registry = createRegistry([...PLUGINS, fakes]);
  const bridge = createBridge({ registry, baseDir: dir.path, log: recordingLogger() });
  const { encoder, options: defaults } = CASES[name]!;
  const publisher = await bridge.openPublisher({ encoded: {}, middlewares: encoder ? [encoder] : [] });
  await publisher.send(batchOf([new Message('{"v":1,"parts":[1]}')]), new AbortController().signal);
  await publisher.close();
  const valid = encoded.messages[0]!;
  // After a nack, a drain reads once more.
  source
    .push([valid, new Message("not valid"), valid])
    .pushEnd()
    .pushEnd();

  const middlewares = [{ [name]: { ...defaults, ...options } }];
  const started = bridge.route("r", {
    input: { source: {}, middlewares },
    output: { sink: {} },
    exit_on_empty: true,
    ...route,
  });
  await started.start();
  const { outcome, drops } = await started.done;
  const dispositions = source.commits[0]?.dispositions?.map(({ type }) => type);
  return { outcome, dispositions, drops: drops.map((drop) => (drop.tolerated ? "tolerated" : "failure")) };
}

const dropped = (drop: string) => ({ outcome: "completed", dispositions: ["ack", "reject", "ack"], drops: [drop] });
const RETURNED = { outcome: "completed", dispositions: ["ack", "nack", "ack"], drops: [] };

function expectStopped({
  outcome,
  dispositions = ["nack", "nack", "nack"],
  drops,
}: Awaited<ReturnType<typeof run>>): void {
  expect({ outcome, drops, rest: dispositions.slice(1) }).toEqual({
    outcome: "failed",
    drops: [],
    rest: ["nack", "nack"],
  });
}

const names = (flag: "hasOnError" | "followsRoute") => Object.keys(CASES).filter((name) => CASES[name]![flag]);

describe.each(names("hasOnError"))("on_error of %s", (name) => {
  it("drop rejects the message and is tolerated, whatever the route's policy", async () => {
    expect(await run(name, { on_error: "drop" }, { on_error: "fail" })).toEqual(dropped("tolerated"));
  });

  it("fail leaves the message at the source and stops the route, whatever the route's policy", async () => {
    expectStopped(await run(name, { on_error: "fail" }, { on_error: "drop" }));
  });

  it("fail does not let one client stop a listener", async () => {
    expect(await run(name, { on_error: "fail" }, {}, { listener: true })).toEqual(RETURNED);
  });

  it("fail drops the message of an input that cannot redeliver", async () => {
    expect(await run(name, { on_error: "fail" }, {}, { redelivery: "none" })).toEqual(dropped("failure"));
  });
});

describe.each(names("followsRoute"))("%s without on_error", (name) => {
  it("follows the route's policy", async () => {
    expect(await run(name, {})).toEqual(dropped("failure"));
    expect(await run(name, {}, { on_error: "drop" })).toEqual(dropped("tolerated"));
    expectStopped(await run(name, {}, { on_error: "fail" }));
    expect(await run(name, {}, { on_error: "fail" }, { listener: true })).toEqual(RETURNED);
  });
});
