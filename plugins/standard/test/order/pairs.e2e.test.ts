import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, definePlugin, Message, type Side } from "@mqb/core/plugin";
import { ANY_CONFIG, CollectingPublisher, fakePlugin, ScriptedConsumer, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { NEVER } from "../setup.ts";
import { canCombine, entry, mirrored, NEEDS_SERVER, ROWS, SIDES } from "./rows.ts";
import { traced } from "./traced.ts";
import { workspacePlugins } from "./workspace.ts";

/** A third-party middleware. */
const custom = definePlugin({
  name: "a plugin of the host",
  apiVersion: 2,
  middlewares: {
    custom_one: { description: "", schema: ANY_CONFIG, input: (inner) => inner, output: (inner) => inner },
  },
});
const plugins = [...(await workspacePlugins()), custom];
const definitions = Object.assign({}, ...plugins.map((one) => one.middlewares ?? {})) as Record<string, object>;
const names = Object.keys(definitions).sort();
const on = (side: Side) => names.filter((name) => side in definitions[name]! && name in ROWS);

/** Puts a list around a scripted source and a collecting sink. */
function setUp() {
  const seen: string[] = [];
  const source = new ScriptedConsumer();
  const sink = new CollectingPublisher();
  const fakes = fakePlugin({ source: { consumer: source }, sink: { publisher: sink } });
  const registry = createRegistry([...plugins.map((one) => traced(one, seen)), fakes]);
  return { seen, source, sink, bridge: createBridge({ registry }) };
}

/** Returns the message that an output list produces. */
async function written(list: readonly unknown[], message: Message): Promise<Message> {
  const { sink, bridge } = setUp();
  const publisher = await bridge.openPublisher({ sink: {}, middlewares: list });
  await publisher.send(batchOf([message]), NEVER);
  await publisher.close();
  return sink.messages[0]!;
}

const plain = (): Message => new Message('{"n":1,"items":[1]}', new Map([["n", "1"]]));

/** The order in which the middlewares of a list receive a message. */
const orders: Readonly<Record<Side, (list: readonly string[]) => Promise<readonly string[]>>> = {
  async input(list) {
    const { seen, source, bridge } = setUp();
    source.push([await written(mirrored(list), plain())]);
    const consumer = await bridge.openConsumer({ source: {}, middlewares: list.map(entry) });
    // Decryption and decompression fail on the payloads of weak_join and lookup, but only after both were reached.
    const [received] = await within(Promise.allSettled([consumer.receive(10, NEVER)]), `a message passes ${list}`);
    if (received.status === "fulfilled") await received.value.commit();
    await consumer.close();
    return seen;
  },
  async output(list) {
    const { seen, sink, bridge } = setUp();
    const publisher = await bridge.openPublisher({ sink: {}, middlewares: list.map(entry) });
    await within(publisher.send(batchOf([plain()]), NEVER), `a message passes ${list}`);
    await publisher.close();
    expect(sink.messages.length, `${list}`).toBe(1);
    return seen;
  },
};

describe("a message passes a list from the bottom up", () => {
  it("every middleware has a row", () => {
    expect(names.filter((name) => !(name in ROWS))).toEqual(NEEDS_SERVER);
  });

  for (const side of SIDES) {
    it.each(on(side))(`on an ${side}: %s with every other one, above and below it`, async (name) => {
      for (const other of on(side)) {
        if (canCombine(name, other))
          expect(await orders[side]([name, other]), `[${name}, ${other}]`).toEqual([other, name]);
      }
    });
  }

  it.each(SIDES)("on an %s: three of them", async (side) => {
    expect(await orders[side](["limiter", "filter", "buffer"])).toEqual(["buffer", "filter", "limiter"]);
  });
});
