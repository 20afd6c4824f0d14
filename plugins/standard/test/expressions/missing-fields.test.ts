import { API_VERSION, batchOf, definePlugin, Message, type MessageBatch } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, ScriptedConsumer, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import standard from "../../src/index.ts";
import { switchSchema } from "../../src/switch.ts";
import { NEVER } from "../setup.ts";

/** True for payloads that are the expression; every message lacks the field of that name that is not in its payload. */
function language() {
  const inspected: number[] = [];
  const plugin = definePlugin({
    name: "words",
    apiVersion: API_VERSION,
    expressions: {
      predicate: (source) => ({
        test: (batch: MessageBatch) => ({
          matched: Uint32Array.from(texts(batch).flatMap((text, index) => (text === source ? [index] : []))),
        }),
        absent(batch, index) {
          inspected.push(index);
          return texts(batch)[index]!.includes(source) ? [] : [source];
        },
      }),
      evaluator: () => {
        throw new Error("not needed here");
      },
      reads: () => ["payload"],
      computation: () => {
        throw new Error("not needed here");
      },
    },
  });
  return { plugin, inspected };
}

const batchFrom = (...payloads: string[]) => batchOf(payloads.map((text) => new Message(text)));
const filter = standard.middlewares!["filter"]!;
const settings = { expression: "amout", on_error: "fail" };

async function filteredSink(draining = true) {
  const { plugin, inspected } = language();
  const context = fakeContext({ plugins: [plugin], side: "output", draining });
  const publisher = await filter.output!(new CollectingPublisher(), settings, context);
  return { publisher, inspected, warnings: () => context.log.at("warn") };
}

describe("a filter that has kept nothing", () => {
  it("names the field that no message had, once, at the end of a drain", async () => {
    const { publisher, warnings } = await filteredSink();
    await publisher.send(batchFrom("a", "b"), NEVER);
    await publisher.send(batchFrom("c"), NEVER);
    expect(warnings()).toEqual([]);
    await publisher.close();
    await publisher.close();
    expect(warnings()).toEqual([
      "the filter matched none of 3 message(s) and reads amout, which none of 3 sampled message(s) has; check the spelling",
    ]);
  });

  it.each<[string, string[][]]>([
    ["one message had the field", [["a", "the amout"]]],
    ["a message of a later batch had the field", [["a"], ["the amout", "b"]]],
    ["something was kept", [["a"], ["amout"], ["b"]]],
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

  it("samples a hundred messages of the first batch, and one of each later batch", async () => {
    const { publisher, inspected } = await filteredSink();
    await publisher.send(batchFrom(...new Array<string>(1000).fill("a")), NEVER);
    expect(inspected).toHaveLength(100);
    await publisher.send(batchFrom(...new Array<string>(1000).fill("a")), NEVER);
    expect(inspected).toHaveLength(101);
  });

  it("warns once in a continuous route when the sample is full", async () => {
    const { publisher, warnings } = await filteredSink(false);
    for (let n = 0; n < 3; n++) await publisher.send(batchFrom(...new Array<string>(60).fill("a")), NEVER);
    expect(warnings()).toEqual([expect.stringContaining("reads amout, which none of 100 sampled")]);
  });

  it("reports it on an input too", async () => {
    const source = new ScriptedConsumer();
    const context = fakeContext({ plugins: [language().plugin], draining: true });
    const consumer = await filter.input!(source, settings, context);
    source.push(batchFrom("a", "b"));
    await (await consumer.receive(10, NEVER)).commit();
    await consumer.close();
    expect(context.log.at("warn")).toEqual([
      "the filter matched none of 2 message(s) and reads amout, which none of 2 sampled message(s) has; check the spelling",
    ]);
  });
});

describe("a switch", () => {
  it("names the expressions that were never true because of a field that no message had", async () => {
    const sinks = new CollectingPublisher();
    const context = fakeContext({
      plugins: [language().plugin],
      side: "output",
      draining: true,
      openPublisher: async () => sinks,
    });
    const config = { when: ["a", "kind", "b"].map((one) => ({ if: one, to: "x" })), default: "y" };
    const publisher = await standard.endpoints!["switch"]!.output!.open(switchSchema.parse(config), context);
    await publisher.send(batchFrom("a", "kinds of b"), NEVER);
    await publisher.send(batchFrom("a", "a"), NEVER);
    await publisher.close();
    await publisher.close();
    expect(context.log.at("warn")).toEqual([]);
    const other = await standard.endpoints!["switch"]!.output!.open(switchSchema.parse(config), context);
    await other.send(batchFrom("a", "c"), NEVER);
    await other.close();
    await other.close();
    expect(context.log.at("warn")).toEqual([
      "switch: `if: kind` matched none of 1 message(s) and reads kind, which none of 1 sampled message(s) has; check the spelling",
      "switch: `if: b` matched none of 1 message(s) and reads b, which none of 1 sampled message(s) has; check the spelling",
    ]);
  });
});
