import { describe, expect, it } from "vitest";
import { failed } from "../../src/contract/disposition.ts";
import type { Handler } from "../../src/contract/handler.ts";
import type { MessageBatch } from "../../src/message/batch.ts";
import { jsonText } from "../../src/message/body.ts";
import type { Message } from "../../src/message/message.ts";
import { avroSchemaOf, setPayloadOrigins } from "../../src/message/payload-origin.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";
import { FakePublisher, type Send } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

/** Passes one batch through a handler, and returns the batches that reach the sink. */
async function sentBatches(handler: Handler, texts: string[], send?: Send): Promise<MessageBatch[]> {
  const batches: MessageBatch[] = [];
  const consumer = new FakeConsumer([texts]);
  const publisher = new FakePublisher((batch, call, signal) => {
    batches.push(batch);
    return send?.(batch, call, signal);
  });

  const { route, clock } = harness({ consumer, publisher, handler });
  await route.start();
  await clock.advance(1000);
  await until(() => consumer.commits.length === 1);
  await clock.run(route.stop());
  return batches;
}

const parseAndReturn: Handler = (message) => message.json() as object;

describe("the results of a handler", () => {
  it("form a slab of lines, with the ids of the originals", async () => {
    const lines = ['{"id":9007199254740993}', `{"name":"${"佐藤 🙏".repeat(500)}"}`, "text", '["a\\nb"]'];
    const ids: string[] = [];
    const handler: Handler = (message) => {
      ids.push(message.id);
      return message.text() === "text" ? message : (message.json() as object);
    };

    const batch = (await sentBatches(handler, lines))[0]!;
    expect(batch.unsafeSlab?.bytes.toString()).toBe(`${lines.join("\n")}\n`);
    expect(batch.unsafeSlab?.terminator).toEqual(Uint8Array.of(0x0a));
    expect(lines.map((_, index) => Buffer.from(batch.payload(index)).toString())).toEqual(lines);
    expect([...batch].map(({ payload }) => Buffer.from(payload).toString())).toEqual(lines);
    expect(lines.map((_, index) => batch.id(index))).toEqual(ids);
  });

  it.each(["a\nb", "a\r", ""])("have no terminator if one is %j, which is not a line", async (text) => {
    const [batch] = await sentBatches((message) => message.text(), ["first", text]);
    expect(batch!.unsafeSlab).toBeDefined();
    expect(batch!.unsafeSlab!.terminator).toBeUndefined();
    expect(Buffer.from(batch!.payload(1)).toString()).toBe(text);
  });

  it("are not copied if they are large", async () => {
    const payload = Buffer.alloc(9 * 1024 * 1024, "x");
    const [batch] = await sentBatches(() => payload, ["a", "b"]);
    expect(batch!.payload(1) === payload).toBe(true);
  });

  it("are not copied if that would lose what they were decoded from", async () => {
    const payload = Uint8Array.of(0x31);
    setPayloadOrigins(payload.buffer, () => ({ avro: "schema" }));
    const [batch] = await sentBatches(() => payload, ["a", "b"]);
    expect(avroSchemaOf(batch!.payload(1))).toBe("schema");
  });

  it("are the same objects when a send is repeated", async () => {
    const failFirst: Send = (batch, call) => (call === 1 ? [...batch].map(() => failed(new Error("busy"))) : undefined);
    const [first, ...retries] = await sentBatches(parseAndReturn, ["[1]", "[2]"], failFirst);

    const firstMessages: Message[] = [...first!];
    expect(retries.flatMap((batch) => [...batch]).map((message) => firstMessages.indexOf(message))).toEqual([0, 1]);
  });
});

describe("a returned value", () => {
  const nested = (depth: number, leaf: unknown): unknown => (depth === 0 ? leaf : [nested(depth - 1, leaf)]);
  const withHiddenToJson = (result: unknown): object => Object.defineProperty({}, "toJSON", { value: () => result });
  const cycle: unknown[] = [];
  cycle.push({ cycle });

  it.each([
    [{ a: [undefined, null], b: undefined, at: new Date(0) }, '{"a":[null,null],"at":"1970-01-01T00:00:00.000Z"}'],
    [{ a: [{ id: 2n ** 63n }] }, '{"a":[{"id":9223372036854775808}]}'],
    [[withHiddenToJson(1n)], "[1]"],
    [nested(100, 1n), `${"[".repeat(100)}1${"]".repeat(100)}`],
  ])("is written exactly (%#)", (value, text) => {
    expect(jsonText(value, "the handler")).toBe(text);
  });

  it.each([
    ["NaN in an array", { a: [Number.NaN] }, "MQB_CORE_NO_MESSAGE"],
    ["NaN from toJSON", [withHiddenToJson(Number.NaN)], "MQB_CORE_NO_MESSAGE"],
    ["an infinity deep inside", nested(100, Number.POSITIVE_INFINITY), "MQB_CORE_NO_MESSAGE"],
    ["a Map", { a: [new Map([[1, 2]])] }, "MQB_CORE_WRONG_TYPE"],
    ["a cycle", cycle, "MQB_CORE_WRONG_TYPE"],
  ])("is refused with %s", (_, value, code) => {
    expect(() => jsonText(value, "the handler")).toThrow(expect.objectContaining({ code }));
  });
});
