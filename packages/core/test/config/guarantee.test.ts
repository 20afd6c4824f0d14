import { describe, expect, it } from "vitest";
import type { InputCapabilities, OutputCapabilities } from "../../src/contract/capabilities.ts";
import type { MessagePart } from "../../src/contract/effects.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { sink, source } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { check, errorsOf } from "./support.ts";

function routeBetween(input: Partial<InputCapabilities>, output: Partial<OutputCapabilities>) {
  return {
    endpoints: { in: source(() => new FakeConsumer(), input), out: sink(() => new FakePublisher(), output) },
  };
}
const route = { input: { in: {} }, output: { out: {} } };

describe("the guarantee of a route", () => {
  const recognizes = (key: string) => `the out target recognizes a repeated message by the key ${key}`;
  const differs = (part: string) =>
    `the in source may produce a different ${part} on a replay, and the out target depends on it`;
  const by = (...key: MessagePart[]) => ({ idempotent: { key } });

  it.each<[string, Partial<InputCapabilities>, Partial<OutputCapabilities>, string]>([
    ["at_most_once", { redelivery: "none" }, by("payload"), "the in source cannot redeliver a message after a crash"],
    ["at_most_once", {}, { confirms: false, ...by("payload") }, "the out target does not confirm writes"],
    ["at_least_once", { stableIds: true }, {}, "the out target may write a repeated message twice"],
    [
      "at_least_once",
      { stableIds: true },
      { idempotent: true as never },
      "the out target may write a repeated message twice",
    ],
    ["at_least_once", {}, by("id"), differs("message id")],
    ["at_least_once", { positions: "replayable" }, by("id"), differs("message id")],
    ["at_least_once", { stableIds: true, positions: "transient" }, by("position"), differs("source position")],
    ["at_least_once", { volatile: ["payload"] }, by("payload:id"), differs("payload")],
    ["at_least_once", {}, { idempotent: { key: ["payload:id"], values: ["id"] } }, differs("message id")],
    ["at_least_once", {}, by("metadata:mqb.src.attempt"), differs('metadata "mqb.src.attempt"')],
    ["effectively_once", {}, by("payload:id"), recognizes("id")],
    ["effectively_once", { stableIds: true }, by("id"), recognizes("message id")],
    ["effectively_once", { positions: "replayable" }, by("position"), recognizes("source position")],
  ])("is %s for %j to %j", (level, input, output, reason) => {
    expect(check(route, routeBetween(input, output)).plan?.guarantee).toMatchObject({ level, reason });
  });
});

describe("required_delivery", () => {
  const levels = ["at_most_once", "at_least_once", "effectively_once"];
  const ends = [
    routeBetween({ redelivery: "none" }, {}),
    routeBetween({}, {}),
    routeBetween({ stableIds: true }, { idempotent: { key: ["id"] } }),
  ];
  for (const [have, options] of ends.entries())
    for (const [want, level] of levels.entries())
      it(`${level} is ${want > have ? "rejected" : "met"} when the route is ${levels[have]}`, () => {
        const errors = errorsOf({ ...route, required_delivery: level }, options);
        expect(errors.map((text) => text.replace(/: (?:the .*)$/, ""))).toEqual(
          want > have
            ? [`MQB_CORE_GUARANTEE required_delivery: required_delivery is ${level}, but this route is ${levels[have]}`]
            : [],
        );
      });
});
