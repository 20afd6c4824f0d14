import { describe, expect, it } from "vitest";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";
import { until } from "../fakes/until.ts";

/** Invalid payloads that a JavaScript plugin might pass. */
const INVALID_PAYLOADS: readonly (readonly [what: string, payload: unknown])[] = [
  ["a number", 3],
  ["a bigint", 3n],
  ["a boolean", true],
  ["null", null],
  ["nothing", undefined],
  ["a map", { a: 1 }],
  ["a list", [1, 2]],
  ["a map", new DataView(new ArrayBuffer(1))],
  ["a map", new Float64Array(1)],
  ["a map", new ArrayBuffer(1)],
];
const createMessage = (payload: unknown): Message => new Message(payload as Uint8Array);

describe("a payload that is neither bytes nor a string", () => {
  it.each(INVALID_PAYLOADS)("is rejected with a code by the constructor: %s", (what, payload) => {
    const error = expect.objectContaining({
      code: "MQB_CORE_NOT_BYTES",
      kind: "permanent",
      message: `a message payload must be bytes or a string, not ${what}`,
    });
    expect(() => createMessage(payload)).toThrow(error);
    if (payload !== undefined && payload !== null)
      expect(() => new Message("a").with({ payload: payload as Uint8Array })).toThrow(error);
  });

  it.each([Buffer.from("ab"), new Uint8Array([97, 98]), "ab"])("valid payloads are accepted: %s", (payload) => {
    expect(new Message(payload).text()).toBe("ab");
  });

  it("fails the route instead of hanging it if a source creates it", async () => {
    const consumer = new FakeConsumer([["a"], () => ({ batch: batchOf([createMessage(3)]), commit: async () => {} })]);
    const { route, clock } = harness({ consumer });
    await route.start();
    expect(await clock.run(route.done)).toMatchObject({ outcome: "failed", error: { code: "MQB_CORE_NOT_BYTES" } });
    expect(consumer.acked).toEqual(["a"]);
  });

  it("does not cost the message if a handler creates it", async () => {
    const consumer = new FakeConsumer([["a", "b", "c"]]);
    const handler = (message: Message): Message => (message.text() === "b" ? createMessage(3) : message);
    const { route, clock, publisher } = harness({ consumer, handler });
    await route.start();
    await until(() => publisher.texts.length === 2);
    const { accounting } = await clock.run(route.stop());
    expect(consumer.acked).toEqual(["a", "c"]);
    expect(accounting).toMatchObject({ nacked: 1, dropped: 0 });
  });
});
