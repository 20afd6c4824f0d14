import { describeError } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { fakeBroker } from "./fake-broker.ts";
import { testBridge } from "./routes.ts";

it("a drain fails if the broker discards the packet that follows the retained messages", async () => {
  let pings = 0;
  // Stands in for the first response, so that this one is missing.
  const broker = await fakeBroker(({ cmd }) =>
    cmd === "pingreq" && pings++ === 0
      ? { cmd: "publish", topic: "t", payload: "1", qos: 0, retain: true, dup: false }
      : undefined,
  );
  const input = { mqtt: { url: broker.url, topic: "t", clean_session: true } };
  const { outcome, error } = await (await testBridge().start("r", { input, exit_on_empty: true, drain_end: "backlog" }))
    .done;
  expect(outcome).toBe("failed");
  expect(describeError(error)).toContain("the copy is incomplete");
});
