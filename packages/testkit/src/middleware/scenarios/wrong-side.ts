import { ok } from "node:assert/strict";
import { createBridge, createRegistry } from "@mqb/core";
import type { Side } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { fakePlugin } from "../../fakes/plugin.ts";
import { ScriptedConsumer } from "../../fakes/scripted-consumer.ts";
import type { MiddlewareSubject } from "../types.ts";
import type { RouteScenario } from "./in-route.ts";

export const wrongSide: readonly RouteScenario[] = [rejectedOn("input"), rejectedOn("output"), unknownKey()];

function rejectedOn(side: Side): RouteScenario {
  return {
    name: `is rejected on an ${side} before anything is opened`,
    skipReason: ({ definition }) => (definition[side] ? `it works on an ${side}` : undefined),
    async run({ subject }) {
      const other = side === "input" ? "output" : "input";
      const problems = check(subject, side, raw(subject, other));
      ok(
        problems.some((problem) => problem.code === "MQB_CONFIG_WRONG_SIDE"),
        `the side is not reported: ${JSON.stringify(problems)}`,
      );
    },
  };
}

function unknownKey(): RouteScenario {
  return {
    name: "an unknown key in its configuration is rejected",
    async run({ subject }) {
      for (const side of ["input", "output"] as const) {
        if (!subject.definition[side]) continue;
        const config = raw(subject, side);
        const errors = check(subject, side, config).filter((problem) => problem.level === "error");
        ok(errors.length === 0, `the suite's own configuration is invalid: ${JSON.stringify(errors)}`);
        if (typeof config !== "object" || config === null || Array.isArray(config)) continue;
        const problems = check(subject, side, { ...config, no_such_option: 1 });
        ok(
          problems.some((problem) => problem.level === "error" && JSON.stringify(problem).includes("no_such_option")),
          `"no_such_option" was accepted: ${JSON.stringify(problems)}`,
        );
      }
    },
  };
}

function check({ tested }: MiddlewareSubject, side: Side, config: unknown): readonly { level: string; code: string }[] {
  const fakes = fakePlugin({
    testkit_source: { consumer: () => new ScriptedConsumer() },
    testkit_sink: { publisher: () => new CollectingPublisher() },
  });
  const overrides = tested.context?.() ?? {};
  const plugins = [...new Set([tested.plugin, ...(overrides.plugins ?? [])])];
  const bridge = createBridge({ registry: createRegistry([...plugins, fakes]), endpoints: overrides.references ?? {} });
  const middlewares = [{ [tested.middleware]: config }];
  return bridge.check("test", {
    input: { testkit_source: {}, ...(side === "input" && { middlewares }) },
    output: { testkit_sink: {}, ...(side === "output" && { middlewares }) },
  }).problems;
}

function raw({ tested }: MiddlewareSubject, side: Side): unknown {
  return (typeof tested.config === "function" ? (tested.config as (side: Side) => unknown)(side) : tested.config) ?? {};
}
