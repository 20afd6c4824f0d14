import { MqbError } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { busy, rejected } from "../failures.ts";
import { DEAD_LETTER, MINUTE, SECOND, start } from "./setup.ts";

const RETRY = { retry: { after: ["1s", "20s", "1m"], store: "none" } };
/** The times of the first six attempts. */
const TIMES = [0, 1, 21, 81, 141, 201].map((seconds) => seconds * SECOND);

const failA1 = (name: string) => (name === "a1" ? busy : undefined);

describe.each(["handler", "target"] as const)("a message that fails in the %s", (step) => {
  it("gets one attempt after each delay, and then becomes a dead letter", async () => {
    const lab = await start(step, failA1, { ...RETRY, ...DEAD_LETTER });
    lab.push("a1");
    await lab.runTo(81 * SECOND - 1);
    expect(lab.letters()).toEqual([]);

    await lab.runTo(4 * MINUTE);
    expect([lab.timesOf("a1"), lab.letters()]).toEqual([TIMES.slice(0, 4), ["a1"]]);
  });

  it("gets the delays of a plain list, and is written once when it succeeds", async () => {
    const lab = await start(step, (_, attempt) => (attempt < 3 ? busy : undefined), { retry: ["250ms", "10s", "1s"] });
    lab.push("a1");
    await lab.runTo(MINUTE);
    expect([lab.timesOf("a1"), lab.written()]).toEqual([[0, 250, 10_250], ["a1"]]);
  });

  it.each([2, 5])("gets the %i attempts of an explicit max_attempts", async (attempts) => {
    const lab = await start(step, failA1, { ...RETRY, ...DEAD_LETTER, max_attempts: attempts });
    lab.push("a1");
    await lab.runTo(4 * MINUTE);
    expect([lab.timesOf("a1"), lab.letters()]).toEqual([TIMES.slice(0, attempts), ["a1"]]);
  });

  it.each([
    ["a queue", {}],
    ["a log", { orderedCommit: true }],
  ])("repeats the last delay without dead_letter, and is not given back to %s", async (_, input) => {
    const lab = await start(step, failA1, RETRY, { input });
    lab.push("a1");
    await lab.runTo(4 * MINUTE);
    expect([lab.timesOf("a1"), lab.source.commits]).toEqual([TIMES, []]);
  });

  it("goes back to a queue after an explicit max_attempts", async () => {
    const lab = await start(step, failA1, { ...RETRY, max_attempts: 2 });
    lab.push("a1");
    await lab.runTo(MINUTE);
    expect(lab.timesOf("a1")).toEqual(TIMES.slice(0, 2));
    expect(lab.source.commits[0]?.dispositions).toMatchObject([{ type: "nack" }]);
  });

  it("waits longer than its delay if the server asks for that", async () => {
    const error = new MqbError("MQB_TEST", "retryable", "later", { retryAfterMs: 5 * SECOND });
    const lab = await start(step, () => error, RETRY);
    lab.push("a1");
    await lab.runTo(30 * SECOND);
    expect(lab.timesOf("a1")).toEqual([0, 5 * SECOND, 25 * SECOND]);
  });

  it("becomes a dead letter at once if it is invalid", async () => {
    const lab = await start(step, () => rejected, { ...RETRY, ...DEAD_LETTER });
    lab.push("a1");
    await lab.runTo(0);
    expect([lab.timesOf("a1"), lab.letters()]).toEqual([[0], ["a1"]]);
  });

  it.each(["unreachable", "overloaded"] as const)("keeps the usual backoff while the server is %s", async (outage) => {
    async function run(options: object) {
      const error = new MqbError("MQB_TEST", "retryable", "down", { outage });
      const lab = await start(step, () => error, { ...DEAD_LETTER, ...options });
      lab.push("a1");
      await lab.runTo(2 * MINUTE);
      return { times: lab.timesOf("a1"), letters: lab.letters() };
    }

    const { times, letters } = await run(RETRY);
    expect([times.slice(0, 3), letters]).toEqual([[0, 20, 60], []]);
    expect(times).toEqual((await run({})).times);
  });

  it("is passed by later messages, of its own batch and of others", async () => {
    const lab = await start(step, (name) => (name === "b1" ? busy : undefined), RETRY);
    lab.push("a1", "b1", "c1");
    lab.push("d1");
    await lab.runTo(SECOND - 1);
    expect(lab.written()).toEqual(["a1", "c1", "d1"]);

    await lab.runTo(30 * SECOND);
    lab.push("e1");
    await lab.runTo(31 * SECOND);
    expect([lab.written(), lab.timesOf("b1")]).toEqual([["a1", "c1", "d1", "e1"], TIMES.slice(0, 3)]);
  });

  it("is passed although it is the last of its batch", async () => {
    const lab = await start(step, failA1, RETRY);
    lab.push("a1");
    lab.push("b1");
    await lab.runTo(SECOND - 1);
    expect(lab.written()).toEqual(["b1"]);
  });

  it("does not delay a stop, and goes back to its source", async () => {
    const lab = await start(step, failA1, { ...RETRY, ...DEAD_LETTER });
    lab.push("a1", "b1");
    await lab.runTo(30 * SECOND);

    // The clock stands still.
    expect(await lab.route.stop()).toMatchObject({ outcome: "stopped", accounting: { delivered: 1, nacked: 1 } });
    expect(lab.source.deliveries[0]?.dispositions).toMatchObject([{ type: "nack" }, { type: "ack" }]);
    expect([lab.timesOf("a1"), lab.letters()]).toEqual([TIMES.slice(0, 3), []]);
  });

  it("is reported as waiting since its first failure, until it succeeds", async () => {
    const lab = await start(step, (_, attempt) => (attempt < 3 ? busy : undefined), RETRY);
    const startedAt = lab.clock.now();
    expect(lab.route.status().waiting).toEqual({ messages: 0 });

    lab.push("a1");
    await lab.runTo(5 * SECOND);
    lab.push("b1");
    await lab.runTo(10 * SECOND);
    expect(lab.route.status().waiting).toEqual({ messages: 2, since: startedAt });

    await lab.runTo(22 * SECOND);
    expect(lab.route.status().waiting).toEqual({ messages: 1, since: startedAt + 5 * SECOND });
    await lab.runTo(30 * SECOND);
    expect(lab.route.status().waiting).toEqual({ messages: 0 });
  });
});

it("a route without retry reports no waiting messages", async () => {
  const lab = await start("target", failA1, {});
  lab.push("a1");
  await lab.runTo(SECOND);
  expect(lab.route.status()).not.toHaveProperty("waiting");
});
