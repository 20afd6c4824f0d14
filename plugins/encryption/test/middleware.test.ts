import { ACCEPTED, ACK, batchOf, type Consumer, failed, Message, NACK, type Publisher } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { CollectingPublisher, fakeContext, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { type EncryptionConfig, encryption, encryptionSchema } from "../src/definition.ts";
import { codeOf } from "./inspecting.ts";
import { KEY, listOf, OTHER_KEY, opener, sealOne, texts } from "./support.ts";

const never = new AbortController().signal;
const settings = (more: Partial<EncryptionConfig> = {}) => encryptionSchema.parse({ key: KEY, ...more });

async function received(messages: readonly Message[], more: Partial<EncryptionConfig> = {}) {
  const source = new ScriptedConsumer();
  source.push(messages);
  const context = fakeContext();
  context.accounting.receive(messages.length);
  const drop = vi.spyOn(context.accounting, "reject");
  const consumer = await encryption.input!(source, settings(more), context);
  return { source, consumer, context, drop, delivery: consumer.receive(100, never) };
}

const REJECT: unknown = expect.objectContaining({ type: "reject" });

describe("on an input", () => {
  const messages = () => [sealOne("a"), "plain", sealOne("b")].map((payload) => new Message(payload));

  it("rejects and reports invalid messages by default", async () => {
    const all = messages();
    const { source, context, drop, delivery } = await received(all);
    const { batch, commit } = await delivery;
    expect(texts(batch)).toEqual(["a", "b"]);
    expect(drop.mock.calls).toEqual([
      [1, all[1]!.id, expect.objectContaining({ code: "MQB_ENCRYPTION_NOT_SEALED" }), {}],
    ]);
    expect(context.accounting.get("rejected")).toBe(1);
    await commit([ACK, NACK]);
    expect(source.commits.map((one) => one.dispositions)).toEqual([[ACK, REJECT, NACK]]);
  });

  it.each([
    ["a wrong key", { key: OTHER_KEY }],
    ["an unknown key id", { key_id: "other" }],
    ["a different authenticate_metadata", { authenticate_metadata: ["tenant"] }],
  ])("by default, %s is an environment fault and nothing is acked", async (_, more) => {
    const { source, context, delivery } = await received(messages(), more);
    await expect(delivery).rejects.toMatchObject({ code: "MQB_ENCRYPTION_KEY_MISMATCH", kind: "connection" });
    expect(source.commits).toEqual([]);
    expect(context.accounting.get("rejected")).toBe(0);
  });

  it.each([
    ["is not configured", {}],
    ["is configured wrongly", { decrypt_keys: { next: KEY } }],
  ])("keeps messages at the source if the producer rotates to a key that %s", async (_, more) => {
    const rotated = new Message(sealOne("c", { key_id: "next", key: OTHER_KEY }));
    const { source, consumer, delivery } = await received([...messages(), rotated, new Message(sealOne("d"))], more);
    const { batch, commit } = await delivery;
    expect(texts(batch)).toEqual(["a", "b"]);
    await commit();
    expect(source.commits.map((one) => one.dispositions)).toEqual([[ACK, REJECT, ACK, NACK, NACK]]);
    await expect(consumer.receive(100, never)).rejects.toMatchObject({ kind: "connection" });
  });

  it("remembers across a reconnect that the key is correct", async () => {
    const { context, delivery } = await received([new Message(sealOne("a"))]);
    await delivery;
    const source = new ScriptedConsumer();
    source.push([new Message(sealOne("forged", { key: OTHER_KEY }))]);
    const reopened = await encryption.input!(source, settings(), context);
    expect((await reopened.receive(100, never)).batch.length).toBe(0);
    expect(context.accounting.get("rejected")).toBe(1);
  });

  it("with on_error: drop, a wrong key rejects the whole batch", async () => {
    const { source, delivery } = await received(messages(), { key: OTHER_KEY, on_error: "drop" });
    const { batch, commit } = await delivery;
    expect(batch.length).toBe(0);
    await commit();
    expect(source.commits.map((one) => one.dispositions)).toEqual([[REJECT, REJECT, REJECT]]);
  });

  it("with on_error: fail, delivers earlier messages, then ends the route without acking the rest", async () => {
    const { source, consumer, delivery } = await received(messages(), { on_error: "fail" });
    const { batch, commit } = await delivery;
    expect(texts(batch)).toEqual(["a"]);
    await commit();
    expect(source.commits.map((one) => one.dispositions)).toEqual([[ACK, NACK, NACK]]);
    const error = await consumer.receive(100, never).catch((cause: unknown) => cause);
    expect(codeOf((error as Error).cause)).toBe("MQB_ENCRYPTION_NOT_SEALED");
    expect(error).toMatchObject({ kind: "permanent" });
  });

  it("with on_error: fail the route ends at once where the first message cannot be decrypted", async () => {
    const { source, delivery } = await received(messages(), { on_error: "fail", key: OTHER_KEY });
    expect(codeOf(await delivery.catch(({ cause }: Error) => cause))).toBe("MQB_ENCRYPTION_NOT_AUTHENTIC");
    expect(source.commits).toEqual([]);
  });
});

it("recycles the received batch when the decrypted one is recycled", async () => {
  for (const payloads of [[sealOne("a")], [sealOne("a"), "plain"]]) {
    const release = vi.fn();
    const source = new ScriptedConsumer();
    source.push(payloads.map((payload) => new Message(payload)));
    const inner: Consumer = {
      receive: async (max, signal) => ({ ...(await source.receive(max, signal)), unsafeRecycle: release }),
      close: () => source.close(),
    };
    const consumer = await encryption.input!(inner, settings(), fakeContext());
    const { batch, unsafeRecycle: give } = await consumer.receive(100, never);
    expect(texts(batch)).toEqual(["a"]);
    expect(release).not.toHaveBeenCalled();
    give!();
    expect(release).toHaveBeenCalledOnce();
  }
});

describe("on an output", () => {
  it("preserves outcome indices", async () => {
    const outcomes = [ACCEPTED, failed(new Error("no"))];
    const sent: Buffer[] = [];
    const sink: Publisher = {
      async send(batch) {
        for (let i = 0; i < batch.length; i++) sent.push(Buffer.from(batch.payload(i)));
        return outcomes;
      },
      close: async () => {},
    };
    const publisher = await encryption.output!(sink, settings(), fakeContext());
    expect(await publisher.send(listOf(["a", "b"]), never)).toBe(outcomes);
    expect(texts(opener().open(listOf(sent)).batch)).toEqual(["a", "b"]);
  });

  it("an empty batch passes", async () => {
    const sink = new CollectingPublisher();
    const publisher = await encryption.output!(sink, settings(), fakeContext());
    expect(await publisher.send(batchOf([]), never)).toBeUndefined();
  });
});
