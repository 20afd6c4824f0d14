import { type ErrorKind, MqbError, type Side } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { testConnector } from "../src/index.ts";
import { sink, source } from "./faults/helpers.ts";
import { CapturedRunner } from "./support/captured-runner.ts";
import { queuePlugin } from "./support/queue-connector.ts";

/** How the connector reacts while its permission is revoked. */
interface Behavior {
  readonly onUse: ErrorKind | "ignore";
  readonly discardsAfterRepair?: boolean;
}

const config = { input: { topic: "t" }, output: { topic: "t" } };

function run(side: Side, behavior: Behavior, waitTimeoutMs = 10_000): Promise<unknown> {
  let state: "intact" | "broken" | "repaired" = "intact";
  const check = (kind: Behavior["onUse"] = "ignore"): void => {
    if (state === "broken" && kind !== "ignore") throw new MqbError("MQB_TEST", kind, "permission denied");
  };
  const plugin = queuePlugin({
    publisher(inner) {
      return {
        ...sink(inner),
        async send(batch, signal) {
          check(behavior.onUse);
          const discard = state === "broken" || (state === "repaired" && behavior.discardsAfterRepair);
          return discard ? undefined : inner.send(batch, signal);
        },
      };
    },
    consumer: (inner) => ({
      ...source(inner),
      async receive(max) {
        check(behavior.onUse);
        const poll = new AbortController();
        setTimeout(() => poll.abort(), 5);
        return inner.receive(max, poll.signal);
      },
    }),
  });
  const inject = () => {
    state = "broken";
    return () => (state = "repaired");
  };
  const environmentFaults = (["input", "output"] as const).map((at) => ({ name: "revoked", side: at, inject }));
  const runner = new CapturedRunner();
  const fixture = { fresh: async () => config, waitTimeoutMs, environmentFaults };
  testConnector(runner, { plugin, endpoint: "queue", config, fixture });
  return runner.failure(runner.named(`environment fault at the ${side}`)[0]!);
}

describe("the environment fault scenario", () => {
  it.each(["input", "output"] as const)("passes an %s that reports a connection error", async (side) => {
    expect(await run(side, { onUse: "connection" })).toBeUndefined();
  });

  it.each<[Side, string, Behavior, RegExp]>([
    ["output", "blames the message", { onUse: "permanent" }, /dropped messages/],
    ["output", "ignores the error", { onUse: "ignore" }, /acknowledged during the fault/],
    ["output", "reports an error that can be dead-lettered", { onUse: "retryable" }, /kind `connection`/],
    ["output", "discards messages after the repair", { onUse: "connection", discardsAfterRepair: true }, /arrival/],
    ["input", "ends the route", { onUse: "permanent" }, /instead of retrying/],
    ["input", "stays healthy", { onUse: "ignore" }, /an unhealthy route/],
  ])("fails an %s that %s", async (side, _, behavior, error) => {
    expect(String(await run(side, behavior, 2000))).toMatch(error);
  });

  it("is required of a fixture with an output", () => {
    const tested = { plugin: queuePlugin(), endpoint: "queue", config, fixture: { fresh: async () => config } };
    expect(() => testConnector(new CapturedRunner(), tested)).toThrow("must set `environmentFaults`");
  });
});
