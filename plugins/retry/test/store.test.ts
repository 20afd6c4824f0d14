import { existsSync, rmSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { batchOf, createBridge, createRegistry, endOfInput, Message, MqbError } from "@mqb/core";
import lookup from "@mqb/lookup";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

const RETRY = { after: ["1h", "2h"], store: "sqlite:retry.db", key: "${metadata:key}" };
const MARKER = ".mqb/mqb-route-r/waiting.json";

/** Each run drains some new messages, named like `a1`, whose key is their first letter. */
async function createRoute() {
  const folder = await TempDir.create();
  onTestFinished(() => folder.remove());
  const failing = new Set<string>();
  const errors = new Map<string, Error>();
  const calls: string[] = [];
  const handled: Message[] = [];
  const letters = new CollectingPublisher();
  const log = recordingLogger();
  const service = new CollectingPublisher();
  service.replyWith(() => new Message("{}"));
  const fakes = fakePlugin({
    ended: {
      consumer: { receive: () => Promise.reject(endOfInput()), close: async () => {} },
      input: { redelivery: "durable", bounded: true },
    },
    letters: { publisher: () => ({ send: (batch, signal) => letters.send(batch, signal), close: async () => {} }) },
    service: {
      publisher: () => ({ send: (batch, signal) => service.send(batch, signal), close: async () => {} }),
      output: { replies: true, readOnly: true },
    },
  });
  const registry = createRegistry([standard, sqlite, lookup, plugin, fakes]);

  function handler(message: Message, { attempt }: { attempt: number }): void {
    const name = message.metadata.get("name")!;
    calls.push(`${name}#${attempt}`);
    if (failing.has(name)) throw errors.get(name) ?? new Error(`${name} is locked`);
    handled.push(message.detach());
  }

  async function run(names: (string | Message)[] = [], overrides: object = {}, middlewares: object[] = []) {
    const bridge = createBridge({ registry, baseDir: folder.path, log, drainIdleMs: 20 });
    const topic = { memory: { topic: folder.path } };
    const publisher = await bridge.openPublisher(topic);
    const messages = names.map((name) =>
      typeof name === "string" ? new Message("{}", { name, key: name[0]! }) : name,
    );
    if (messages.length > 0) await publisher.send(batchOf(messages), new AbortController().signal);

    const config = { input: { ...topic, middlewares }, handler, retry: RETRY, exit_on_empty: true, ...overrides };
    const route = bridge.route("r", config as never);
    await route.start().catch(() => {});
    const result = await route.done;
    await bridge.stop();
    return { ...result, waiting: route.status().waiting };
  }

  function sql(text: string) {
    const database = new DatabaseSync(folder.file("retry.db"));
    try {
      return database.prepare(text.replace("TABLE", "mqb_retry_r")).all();
    } finally {
      database.close();
    }
  }

  const makeDue = () => sql("UPDATE TABLE SET due_at = 0");
  const names = () => handled.map(({ metadata }) => metadata.get("name"));
  return { folder, failing, errors, calls, handled, letters, service, log, run, sql, makeDue, names };
}

it("stores a failed message and those of its key, and tries them in a later drain once they are due", async () => {
  const route = await createRoute();
  route.failing.add("a1");

  const first = await route.run(["a1", "b1", "a2", "b2"]);
  expect(first).toMatchObject({ outcome: "completed", accounting: { received: 4, postponed: 2, inFlight: 0 } });
  expect(first.waiting).toEqual({ messages: 2, since: expect.closeTo(Date.now(), -5) });
  expect(route.log.text()).toContain("2 message(s) wait in the table");
  const [head, follower] = route.sql("SELECT * FROM TABLE WHERE seq > 0 ORDER BY seq");
  expect(head).toMatchObject({ message_key: "a", attempts: 1, last_error: expect.stringContaining("a1 is locked") });
  expect(Number(head!["due_at"]) - Date.now()).toBeCloseTo(3_600_000, -5);
  expect(follower).toMatchObject({ message_key: "a", attempts: 0, last_error: "" });

  route.failing.clear();
  await route.run(["a3", "b3"]);
  expect(route.calls).toEqual(["a1#1", "b1#1", "b2#1", "b3#1"]);

  route.makeDue();
  await route.run();
  expect(route.calls.slice(4)).toEqual(["a1#2", "a2#1", "a3#1"]);
  expect(route.sql("SELECT id FROM TABLE")).toEqual([{ id: "" }]);
  expect(existsSync(route.folder.file(MARKER))).toBe(false);
});

it("makes a dead letter after the last delay, and then continues with the key", async () => {
  const route = await createRoute();
  const options = { dead_letter: { letters: {} } };
  route.failing.add("a1");

  await route.run(["a1", "a2"], options);
  for (let delay = 0; delay < 2; delay++) {
    expect(route.letters.messages).toEqual([]);
    route.makeDue();
    await route.run([], options);
  }

  expect(route.calls).toEqual(["a1#1", "a1#2", "a1#3", "a2#1"]);
  expect(route.letters.messages.map(({ metadata }) => metadata.get("mqb.dlq.attempts"))).toEqual(["3"]);
});

it.each([
  ["among others that succeed", ["good"], "completed", 150],
  ["without any success", [], "failed", 100],
])("takes 150 stored failures %s for what they are", async (_, others, outcome, letters) => {
  const route = await createRoute();
  const options = { dead_letter: { letters: {} }, retry: { ...RETRY, after: ["1h"], key: "${metadata:name}" } };
  const bad = Array.from({ length: 150 }, (_, index) => `bad${index}`);
  for (const name of bad) route.failing.add(name);

  await route.run([...others, ...bad], options);
  route.makeDue();

  expect(await route.run([], { ...options, input: { ended: {} } })).toMatchObject({ outcome });
  expect(route.letters.messages).toHaveLength(letters);
});

it("counts the overload of a stored message as an attempt, if it was stored for one", async () => {
  const route = await createRoute();
  const options = { dead_letter: { letters: {} }, retry: { ...RETRY, after: ["1h"] } };
  route.failing.add("a1");
  route.errors.set("a1", new MqbError("MQB_UNAVAILABLE", "retryable", "gateway timeout", { outage: "overloaded" }));

  expect(await route.run(["a1", "b1"], options)).toMatchObject({ accounting: { postponed: 1 } });
  route.makeDue();

  expect(await route.run([], options)).toMatchObject({ outcome: "completed", accounting: { deadLettered: 1 } });
});

it("warns when it stores a message that lacks the key", async () => {
  const route = await createRoute();
  route.failing.add("a1");

  await route.run(["a1", "b1"], { retry: { ...RETRY, key: "custmer" } });

  expect(route.log.at("warn")).toContainEqual(expect.stringContaining("lacks the route's key"));
});

it("delivers the same bytes, id and metadata", async () => {
  const route = await createRoute();
  const payloads = [
    Buffer.from([0, 255, 254]),
    Buffer.from("\uFEFF\0é"),
    Buffer.alloc(0),
    Buffer.alloc(5_000_000, "x"),
  ];
  const sent = payloads.map((payload, index) => new Message(payload, { name: `a${index}`, key: "a", "X-Ü": "\0" }));
  const view = ({ id, metadata, payload }: Message) => [
    id,
    metadata.get("X-Ü"),
    Buffer.from(payload).toString("base64"),
  ];
  const expected = sent.map(view);
  route.failing.add("a0");

  await route.run(sent);
  route.failing.clear();
  route.makeDue();
  await route.run();

  expect(route.handled.map(view)).toEqual(expected);
});

it("stores a message whose lookup has failed, and looks it up again", async () => {
  const route = await createRoute();
  const steps = [{ lookup: { from: { service: {} }, into: "found", payload: "${metadata:name}" } }];
  route.service.failWhen((request) => (request.text() === "a1" ? new Error("the service has failed") : undefined));

  expect(await route.run(["a1", "b1", "a2"], {}, steps)).toMatchObject({ accounting: { postponed: 2, inFlight: 0 } });
  expect(route.names()).toEqual(["b1"]);

  route.service.failWhen(undefined);
  route.makeDue();
  await route.run([], {}, steps);
  expect(route.names()).toEqual(["b1", "a1", "a2"]);
  expect(route.handled[1]!.json()).toEqual({ found: {} });
});

it("continues with the next message of a key whose first row an operator has deleted", async () => {
  const route = await createRoute();
  route.failing.add("a1").add("b1");
  await route.run(["a1", "a2", "a3", "b1", "b2", "b3"]);

  route.sql("DELETE FROM TABLE WHERE seq IN (1, 5)");
  route.failing.clear();
  await route.run();
  expect(route.names()).toEqual(["a2", "a3"]);

  route.makeDue();
  await route.run();
  expect(route.names()).toEqual(["a2", "a3", "b1", "b3"]);
  expect(existsSync(route.folder.file(MARKER))).toBe(false);
});

it("names a row whose message is damaged, and keeps it", async () => {
  const route = await createRoute();
  route.failing.add("a1");
  await route.run(["a1"]);
  route.sql("UPDATE TABLE SET due_at = 0, message = '{' WHERE seq = 1");

  expect(await route.run()).toMatchObject({ outcome: "failed", error: { code: "MQB_RETRY_UNREADABLE_ROW" } });
  expect(route.sql("SELECT claimed_until FROM TABLE WHERE seq = 1")).toEqual([{ claimed_until: 0 }]);
});

it.each([
  ["retry is removed", undefined, "MQB_CORE_RETRY_REMOVED"],
  ["its store is none", { ...RETRY, store: "none" }, "MQB_CORE_RETRY_REMOVED"],
  ["its store is another one", { ...RETRY, store: "sqlite:other.db" }, "MQB_RETRY_STORE_CHANGED"],
  ["its key is another one", { ...RETRY, key: "id" }, "MQB_RETRY_KEY_CHANGED"],
])("refuses to start while messages wait, if %s", async (_, retry, code) => {
  const route = await createRoute();
  route.failing.add("a1");
  await route.run(["a1"]);

  expect(await route.run([], { retry })).toMatchObject({ outcome: "failed", error: { code } });

  route.failing.clear();
  route.makeDue();
  await route.run([], { retry: { ...RETRY, after: ["5m"] } });
  expect(await route.run(["b1"], { retry })).toMatchObject({ outcome: "completed" });
  expect(route.names()).toEqual(["a1", "b1"]);
});

it("abandons the waiting messages once their file is deleted", async () => {
  const route = await createRoute();
  route.failing.add("a1");
  await route.run(["a1"]);
  rmSync(route.folder.file(MARKER));

  expect(await route.run(["b1"], { retry: undefined })).toMatchObject({ outcome: "completed" });
});
