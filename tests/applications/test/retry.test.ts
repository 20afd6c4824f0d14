import { createBridge } from "@mqb/bridge";
import file from "@mqb/file";
import retry from "@mqb/retry";
import sqlite from "@mqb/sqlite";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

interface Order {
  readonly id: number;
  readonly customer: string;
}

const ORDERS = '{"id":1,"customer":"a"}\n{"id":2,"customer":"b"}\n{"id":3,"customer":"a"}\n';
const DRAIN = { from: "in.jsonl", to: "out.jsonl", exit_on_empty: true } as const;

it("retries a handler after the delays of a list, without a further plugin", async () => {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", '{"id":1}\n');
  let calls = 0;

  const route = createBridge({ plugins: [file], baseDir: dir.path }).route("r", {
    ...DRAIN,
    retry: ["1ms", "2ms"],
    handler(message) {
      calls += 1;
      if (calls < 3) throw new Error("not yet");
      return message;
    },
  });
  await route.start();

  expect(await route.done).toMatchObject({ outcome: "completed", accounting: { delivered: 1 } });
  expect(calls).toBe(3);
});

it.each([
  ["its own store", "sqlite:waiting.db", "sqlite:waiting.db"],
  ["the default store", undefined, "sqlite:.mqb/mqb-route-r/retry.db"],
])("keeps a failed order and the later one of its key function in %s", async (_, store, expected) => {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", ORDERS);

  const route = createBridge({ plugins: [file, retry, sqlite], baseDir: dir.path }).route("r", {
    ...DRAIN,
    retry: { after: ["1h"], store, key: (message) => (message.json() as Order).customer },
    handler(message) {
      if ((message.json() as Order).id === 1) throw new Error("not yet");
      return message;
    },
  });
  await route.start();

  expect(await route.done).toMatchObject({ outcome: "completed", accounting: { delivered: 1, postponed: 2 } });
  expect(route.plan.retry?.store).toBe(expected);
  expect(await dir.read("out.jsonl")).toBe('{"id":2,"customer":"b"}\n');
});

it("names the plugin that a store needs", () => {
  const bridge = createBridge({ plugins: [file, sqlite] });
  expect(() => bridge.route("r", { ...DRAIN, retry: ["1h"] })).toThrow("@mqb/retry");
});

it("rejects a delay without a unit", () => {
  const bridge = createBridge({ plugins: [file] });
  expect(() => bridge.route("r", { ...DRAIN, retry: [1000] })).toThrow("expected a duration with a unit");
});
