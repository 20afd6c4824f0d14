import { API_VERSION, batchOf, definePlugin, Message } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import standard from "../../src/index.ts";
import { switchSchema } from "../../src/switch.ts";
import { NEVER } from "../setup.ts";

const unused = () => {
  throw new Error("not needed here");
};

/** An expression reads the field of its name, and matches nothing. */
const language = definePlugin({
  name: "words",
  apiVersion: API_VERSION,
  services: {
    expressions: {
      predicate: (source) => ({
        test: () => ({ matched: new Uint32Array() }),
        references: [{ name: source, paths: [[source]] }],
      }),
      evaluator: unused,
      renameMetadata: (source) => source,
      reads: () => ["payload"],
      computation: unused,
    },
  },
});

/** One message for each field name. */
const batchFrom = (...names: string[]) => batchOf(names.map((name) => new Message(`{"${name}":1}`)));
const filter = standard.middlewares!["filter"]!;
const settings = { expression: "amount", on_error: "fail" };

async function filteredSink(draining = true) {
  const context = fakeContext({ plugins: [language], side: "output", drain: draining ? {} : undefined });
  const publisher = await filter.output!(new CollectingPublisher(), settings, context);
  return { publisher, warnings: () => context.log.at("warn") };
}

describe("the filter of a route", () => {
  it("names the field that no message had, once, at the end of a drain", async () => {
    const { publisher, warnings } = await filteredSink();
    await publisher.send(batchFrom("a", "b"), NEVER);
    await publisher.send(batchFrom("c"), NEVER);
    expect(warnings()).toEqual([]);
    await publisher.close();
    await publisher.close();
    expect(warnings()).toEqual(['the filter names "amount", which none of 3 messages has; fields: a, b, c']);
  });

  it.each<[string, string[][]]>([
    ["one message had the field", [["a", "amount"]]],
    ["a message of a later batch had the field", [["a"], ["b", "amount"]]],
    ["there was nothing", []],
  ])("does not warn when %s", async (_, batches) => {
    const { publisher, warnings } = await filteredSink();
    for (const batch of batches) await publisher.send(batchFrom(...batch), NEVER);
    await publisher.close();
    expect(warnings()).toEqual([]);
  });

  it("does not warn when a route is stopped early", async () => {
    const { publisher, warnings } = await filteredSink(false);
    await publisher.send(batchFrom("a"), NEVER);
    await publisher.close();
    expect(warnings()).toEqual([]);
  });

  it("warns of a typo at once", async () => {
    const { publisher, warnings } = await filteredSink(false);
    await publisher.send(batchFrom("Amount"), NEVER);
    expect(warnings()).toEqual([expect.stringContaining('"amount" (did you mean "Amount"?)')]);
  });

  it("warns once in a continuous route when the sample is full", async () => {
    const { publisher, warnings } = await filteredSink(false);
    for (let n = 0; n < 3; n++) await publisher.send(batchFrom(...new Array<string>(60).fill("a")), NEVER);
    expect(warnings()).toEqual([expect.stringContaining("which none of 120 messages has")]);
  });

  it("reports it on an input too", async () => {
    const source = new ScriptedConsumer();
    const context = fakeContext({ plugins: [language], drain: {} });
    const consumer = await filter.input!(source, settings, context);
    source.push(batchFrom("a", "b"));
    await (await consumer.receive(10, NEVER)).commit();
    await consumer.close();
    expect(context.log.at("warn")).toEqual([expect.stringContaining('names "amount"')]);
  });
});

it("a switch names the fields that no message had", async () => {
  const openPublisher = async () => new CollectingPublisher();
  const context = fakeContext({ plugins: [language], side: "output", drain: {}, nested: { openPublisher } });
  const config = { when: ["a", "kind", "size"].map((one) => ({ if: one, to: "x" })), default: "y" };
  const publisher = await standard.endpoints!["switch"]!.output!.open(switchSchema.parse(config), context);
  await publisher.send(batchFrom("a", "c"), NEVER);
  await publisher.close();
  await publisher.close();
  expect(context.log.at("warn")).toEqual([
    'the switch names "kind" and "size", which none of 2 messages has; fields: a, c',
  ]);
});
