import { readFileSync } from "node:fs";
import { join } from "node:path";
import { uris } from "@mqb/config/uri";
import { createBridge, createRegistry, type Plugin, silentLogger } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { eventually, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { deadLetters } from "../src/dead-letters.ts";

const API_KEY = "key-of-the-application";

/** A service whose handler rejects the orders 2 and 3 until `isFixed` is set. */
async function createService(route: object = { dead_letter: "dead.jsonl" }) {
  const dir = await TempDir.create();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  await dir.write("in.jsonl", '{"id":1}\n{"id":2}\n{"id":3}\n');

  const service = {
    isFixed: false,
    output: () => readFileSync(join(dir.path, "out.jsonl"), "utf8").trim().split("\n"),
    create(plugins: readonly Plugin[] = [file], config?: object) {
      const redact = (text: string) => text.replaceAll(API_KEY, "***");
      const registry = createRegistry([standard, uris, ...plugins]);
      const bridge = createBridge({ registry, baseDir: dir.path, log: silentLogger, redact });
      onTestFinished(async () => void (await bridge.stop()));

      const ship = { from: "in.jsonl", handler, to: "out.jsonl", max_attempts: 1, ...route };
      return { bridge, route: bridge.route("ship", (config ?? ship) as never), letters: deadLetters(bridge, "ship") };
    },
  };

  function handler(message: Message): object {
    const { id } = message.json() as { id: number };
    if (id > 1 && !service.isFixed) throw new Error("out of stock");
    return { shipped: id };
  }
  return { service, dir };
}

it.each(["running", "stopped", "never started"])("replays through the handler of a route that is %s", async (state) => {
  const { service } = await createService();
  const first = service.create();
  await first.route.start();
  await eventually(() => first.route.status().accounting.deadLettered === 2, "two dead letters");
  if (state !== "running") await first.route.stop();
  const { letters } = state === "never started" ? service.create() : first;

  const page = await letters.list();
  expect(page).toMatchObject({
    total: 2,
    letters: [{ payload: '{"id":2}', step: "handler" }, { payload: '{"id":3}' }],
  });
  expect(await letters.replay()).toMatchObject({ replayed: 0, failed: 2 });

  service.isFixed = true;
  const [second, third] = page.letters.map(({ id }) => id);
  expect(await letters.replay({ ids: [second!], payload: '{"id":4}' })).toMatchObject({ replayed: 1, failed: 0 });
  expect(await letters.discard({ ids: [second!, third!] })).toEqual({ discarded: 1, missing: [second] });
  expect(await letters.list()).toMatchObject({ total: 0 });
  expect(service.output()).toEqual(['{"shipped":1}', '{"shipped":4}']);
});

it("masks the application's secrets", async () => {
  const { service, dir } = await createService({ dead_letter: "dead.jsonl", exit_on_empty: true });
  await dir.write("in.jsonl", `{"id":2,"note":"${API_KEY}"}\n`);
  const { route, letters } = service.create();
  await route.start();
  await route.done;

  expect(await letters.list()).toMatchObject({ letters: [{ payload: '{"id":2,"note":"***"}' }] });
  expect(await letters.list({ search: API_KEY })).toMatchObject({ total: 0 });
});

it("finds the letter file of a route without dead_letter, which needs @mqb/file", async () => {
  const { service } = await createService();
  const config = {
    input: { memory: { topic: "orders" } },
    handler: () => Promise.reject(new Error("no")),
    max_attempts: 1,
  };
  const { bridge, route, letters } = service.create([], config);
  await route.start();
  const orders = await bridge.openPublisher({ memory: { topic: "orders" } });
  await orders.send(batchOf([new Message("{}")]), new AbortController().signal);
  await eventually(() => route.status().accounting.deadLettered === 1, "a dead letter");

  await expect(letters.list()).rejects.toMatchObject({ hint: "add it to the plugins of createBridge" });
  expect(await service.create([file], config).letters.list()).toMatchObject({ total: 1 });
});

it("rejects an unknown route, a misspelled option and a discard without a selection", async () => {
  const { bridge, letters } = (await createService()).service.create();
  const invalid = { code: "MQB_HOST_INVALID_INPUT" };

  await expect(deadLetters(bridge, "shop").list()).rejects.toMatchObject({ code: "MQB_CORE_NO_ROUTE" });
  await expect(letters.replay({ id: "a" } as never)).rejects.toMatchObject(invalid);
  await expect(letters.discard({})).rejects.toMatchObject(invalid);
});
