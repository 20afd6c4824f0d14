import { batchOf, type Message, type OpenContext } from "@mqb/core/plugin";
import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import standard from "../../src/index.ts";
import { NEVER } from "../setup.ts";

/** A topic; each test has a bridge of its own, so all may have the same name. */
function topicFixture(input: object, output: object = {}) {
  return {
    input: { topic: "t", ...input },
    output: { topic: "t", capacity: 1_000, ...output },
    async request(message: Message, context: OpenContext): Promise<Message> {
      const publisher = await context.nested.openPublisher({ memory: { topic: "t", request_reply: true } }, "request");
      const [outcome] = (await publisher.send(batchOf([message]), NEVER)) ?? [];
      if (outcome?.type !== "replied") throw new Error("there was no reply");
      return outcome.message;
    },
  };
}

const INPUT_MODES = [{ enable_nack: true }, { enable_nack: false }, { subscribe_mode: true, enable_nack: true }];

/** The nightly run has the full suite for the variants of which CI runs a subset. */
const IS_NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);

for (const input of INPUT_MODES) {
  if (IS_NIGHTLY && input.enable_nack) continue;

  describe(`read with ${JSON.stringify(input)}`, () => {
    testConnector(
      { describe, it },
      {
        plugin: standard,
        endpoint: "memory",
        ...(!input.enable_nack && !IS_NIGHTLY && { subset: "smoke" as const }),
        config: topicFixture(input),
        fixture: {
          environmentFaults: { none: "an in-process topic has no permissions and cannot be removed" },
          fresh: async () => topicFixture(input),
          limitedCapacity: { capacity: 1, fresh: async () => topicFixture(input, { capacity: 1 }) },
          invalidConfigs: [
            { name: "an unknown transport", side: "input", config: { topic: "http://h/q" } },
            { name: "no topic", side: "output", config: {} },
            { name: "no slots", side: "input", config: { topic: "t", capacity: 0 } },
          ],
        },
      },
    );
  });
}
