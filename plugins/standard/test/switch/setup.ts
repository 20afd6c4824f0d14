import type { Plugin } from "@mqb/core/plugin";
import { CollectingPublisher, FakeClock, fakeContext } from "@mqb/testkit";
import standard from "../../src/index.ts";
import { switchSchema } from "../../src/switch.ts";
import { fakeExpressions } from "../fake-expressions.ts";

/** A switch whose configuration refers to collecting sinks by name. */
export async function setUp(config: object, expressions: Plugin = fakeExpressions) {
  const sinks: Record<string, CollectingPublisher> = {};
  const clock = new FakeClock();
  const context = fakeContext({
    clock,
    side: "output",
    plugins: [expressions],
    nested: { openPublisher: async (name) => (sinks[name as string] ??= new CollectingPublisher()) },
  });
  const publisher = await standard.endpoints!["switch"]!.output!.open(switchSchema.parse(config), context);
  return { sinks, clock, context, publisher };
}
