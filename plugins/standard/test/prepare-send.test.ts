import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { CollectingPublisher, fakeContext, messageBatch } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../src/index.ts";
import { fakeExpressions } from "./fake-expressions.ts";
import { NEVER } from "./setup.ts";

/** Records the prepared and sent batches that reach the inner sink. */
async function preparedAndSent(name: string, config: unknown) {
  const prepared: MessageBatch[] = [];
  const sink = Object.assign(new CollectingPublisher(), {
    unsafePrepareSend: (batch: MessageBatch) => void prepared.push(batch),
  });
  const middleware = standard.middlewares![name]!;
  const parsed = middleware.schema["~standard"].validate(config);
  if (parsed instanceof Promise || parsed.issues) throw new Error("the configuration is invalid");
  const context = fakeContext({
    plugins: [standard, fakeExpressions],
    side: "output",
    allowFaultInjection: true,
    nested: { openPublisher: async () => new CollectingPublisher() },
  });
  const publisher = await middleware.output!(sink, parsed.value, context);
  const batch = messageBatch(3);
  publisher.unsafePrepareSend?.(batch);
  await publisher.send(batch, NEVER);
  await publisher.close();
  return { prepared: prepared.map((one) => one === batch), sent: sink.sends.map((one) => one === batch) };
}

it.each([
  ["metrics", {}],
  ["limiter", { messages_per_second: 1000 }],
  ["delay", { delay_ms: 0 }],
  ["timeout", { timeout_ms: 1000 }],
  ["retry", {}],
  ["dlq", { endpoint: { sink: {} } }],
  ["random_panic", { trigger_on_message: 9 }],
  ["filter", "drop"],
])("%s forwards unsafePrepareSend for an unchanged batch", async (name, config) => {
  expect(await preparedAndSent(name, config)).toEqual({ prepared: [true], sent: [true] });
});

it("pack does not prepare the original batch", async () => {
  expect(await preparedAndSent("pack", {})).toEqual({ prepared: [], sent: [false] });
});

it("cookie_jar prepares nothing", async () => {
  expect((await preparedAndSent("cookie_jar", {})).prepared).toEqual([]);
});
