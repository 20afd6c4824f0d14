import { expect, it } from "vitest";
import { MqbError } from "../../src/errors/mqb-error.ts";
import type { RoutePlan } from "../../src/config/check-route.ts";
import { Advice, nameStep, stopError } from "../../src/route/failure/advice.ts";

const INVALID = { class: "invalid", step: "output" } as const;

/** The members of a plan that `Advice` reads. */
function planOf({ source = {}, delivery = {}, ...others }: Record<string, object | undefined> = {}): RoutePlan {
  const input = { input: { advances: true, ...source }, children: [] };
  return { input, delivery: { afterNack: "redelivered", ...delivery }, ...others } as unknown as RoutePlan;
}

it.each([
  ["a log or a queue", {}, "The message was not acknowledged, so the next run reads it again."],
  [
    "a source without a position",
    { source: { advances: false } },
    "The source has no checkpoint, so the next run starts over.",
  ],
  [
    "a pipe",
    { source: { advances: false, isPipe: true }, delivery: { losesAtStop: true } },
    "The message was not saved: the source does not keep it for the next run.",
  ],
  [
    "a waiting caller",
    { source: { listener: true }, delivery: { afterNack: "returned" } },
    "The message was answered with an error, so the sender has to send it again.",
  ],
  [
    "a source that cannot redeliver",
    { delivery: { afterNack: "lost" } },
    "The message was dropped, because the source cannot deliver it again.",
  ],
  [
    "a source that cannot redeliver, with dead_letter",
    { delivery: { afterNack: "lost" }, deadLetter: {} },
    "The message was sent to the dead letters, because the source cannot deliver it again.",
  ],
  ["a load", { load: {} }, undefined],
])("says what became of the message of %s", (_, plan, expected) => {
  const advice = new Advice(planOf(plan), { form: "short" });
  expect(advice.consequence(stopError("record 1", new Error("no"), INVALID, advice))).toBe(expected);
});

it.each([
  ["library", {}, {}, "to save such messages and continue, give the route a `dead_letter`"],
  ["short", { source: { mirrors: true } }, {}, "a mirror cannot skip a change; fix the cause and run it again"],
  ["short", {}, { hint: "set x", copyHint: "pass --x" }, "set x"],
  ["copy", {}, { hint: "set x", copyHint: "pass --x" }, "pass --x"],
  ["copy", {}, { hint: "set x" }, "set x"],
] as const)("gives one remedy in the form %s for %j and %j", (form, plan, hints, expected) => {
  const error = new MqbError("MQB_TEST", "permanent", "no", hints);
  expect(new Advice(planOf(plan), { form }).remedy(error, INVALID)).toBe(expected);
});

it.each([
  [["steps", 1, "edit"], "step 2 (edit)"],
  [["to", "steps", 0, "edit"], "to.steps[0].edit"],
  [["to", "edit"], "the edit step"],
  [["--fields"], "--fields"],
  [undefined, "input.middlewares[0].edit"],
])("names the step that is written at %j", (written, expected) => {
  const writtenPath = written && (() => written);
  expect(nameStep(["input", "middlewares", 0, "edit"], { form: "short", writtenPath })).toBe(expected);
});
