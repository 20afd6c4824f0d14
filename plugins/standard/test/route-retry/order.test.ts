import type { Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { busy } from "../failures.ts";
import { type Capabilities, DEAD_LETTER, MINUTE, SECOND, start } from "./setup.ts";

const ORDERED: Capabilities = {
  input: { orderedCommit: true },
  output: { ordered: true, idempotent: { key: ["payload:id"], values: ["payload"] } },
};
const AFTER = { after: ["1s", "20s"], store: "none" };
const KEYED = { retry: { ...AFTER, key: "id" } };
const PASS = { handler: (message: Message) => message };

const failA1Twice = (name: string, attempt: number) => (name === "a1" && attempt < 3 ? busy : undefined);
const ofKey = (key: string, names: readonly string[]) => names.filter((name) => name.startsWith(key));

describe.each([
  ["the handler", "handler", {}],
  ["the target", "target", {}],
  ["the target behind a handler", "target", PASS],
] as const)("on an ordered route, a message that fails in %s", (_, step, handler) => {
  it("holds back all later ones without retry.key", async () => {
    const lab = await start(step, failA1Twice, { retry: AFTER, ...handler }, ORDERED);
    lab.push("a1");
    lab.push("b1", "a2");
    await lab.runTo(20 * SECOND);
    expect(lab.written()).toEqual([]);

    await lab.runTo(MINUTE);
    expect(lab.written()).toEqual(["a1", "b1", "a2"]);
  });

  it.each([
    ["a field", "id"],
    ["a template", "${payload:id}"],
    ["a function", (message: Message) => (message.json() as { id: string }).id],
  ])("holds back only its own key, if that is %s", async (_, key) => {
    const lab = await start(step, failA1Twice, { retry: { ...AFTER, key }, ...handler }, ORDERED);
    lab.push("b1", "a1");
    lab.push("a2", "b2", "c1");
    lab.push("b3", "a3");
    await lab.runTo(20 * SECOND);
    expect(ofKey("a", lab.written())).toEqual([]);
    expect([ofKey("b", lab.written()), ofKey("c", lab.written())]).toEqual([["b1", "b2", "b3"], ["c1"]]);

    await lab.runTo(MINUTE);
    expect(lab.timesOf("a1")).toEqual([0, SECOND, 21 * SECOND]);
    expect(lab.written().slice(4)).toEqual(["a1", "a2", "a3"]);
    expect(lab.route.status().accounting).toMatchObject({ delivered: 7, inFlight: 0 });
  });

  it("leaves its key at the newest version, although its batch has a later one", async () => {
    const lab = await start(step, failA1Twice, { ...KEYED, ...handler }, ORDERED);
    lab.push("a1", "a2", "b1");
    await lab.runTo(20 * SECOND);
    expect(lab.written()).toContain("b1");

    await lab.runTo(MINUTE);
    expect(ofKey("a", lab.written()).slice(-2)).toEqual(["a1", "a2"]);
  });

  it("releases its key when it becomes a dead letter", async () => {
    const failA1 = (name: string) => (name === "a1" ? busy : undefined);
    const lab = await start(step, failA1, { ...KEYED, ...DEAD_LETTER, ...handler }, ORDERED);
    lab.push("a1");
    lab.push("a2");
    await lab.runTo(MINUTE);
    expect([lab.letters(), lab.written(), lab.timesOf("a2")]).toEqual([["a1"], ["a2"], [21 * SECOND]]);
  });
});
