import { randomBytes } from "node:crypto";
import { batchOf, codeOf, Message, Session } from "@mqb/core/plugin";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { committedTotal, withAdmin } from "./admin.ts";
import { openOutput } from "./open.ts";
import { readAll } from "./records.ts";
import { kafka, startRoute, topicWith } from "./routes.ts";
import { KAFKA_URL, withKafka } from "./server.ts";

const SMALL_RECORDS = { configEntries: [{ name: "max.message.bytes", value: "2000" }] };
const valuesIn = async (topic: string) => (await readAll(topic)).map(({ message }) => `${message.value}`);

/** Returns the outcome of each message, the keys that were stored, and the warnings. */
async function sendKeyed(partition_key: string | undefined, messages: readonly Message[], stopsAtFailure = false) {
  const topic = await topicWith([], SMALL_RECORDS);
  const log = recordingLogger();
  const output = await openOutput({ url: KAFKA_URL, topic, partition_key }, { log, stopsAtFailure });
  const outcomes = await output.send(batchOf(messages), new AbortController().signal);
  await output.close();
  return {
    codes: outcomes?.map((outcome) => (outcome.type === "failed" ? codeOf(outcome.error) : outcome.type)),
    keys: (await readAll(topic)).map(({ message }) => (message.key!.length === 16 ? "the id" : `${message.key}`)),
    warnings: log.at("warn"),
  };
}

await withKafka(() => {
  describe("partition_key", () => {
    const json = (...payloads: string[]) => payloads.map((payload) => new Message(payload));

    it("names a metadata entry or else a payload field, and warns once about messages that have neither", async () => {
      const withEntry = new Message('{"id":"field"}', new Map([["id", "entry"]]));
      const others = json('{"id":"a1"}', '{"id":90071992547409931}', '{"id":null}', "text");
      expect(await sendKeyed("id", [withEntry, ...others])).toEqual({
        codes: undefined,
        keys: ["entry", "a1", "90071992547409931", "the id", "the id"],
        warnings: [expect.stringContaining('no metadata entry or payload field "id"')],
      });
    });

    it("can be a template, which fails a message that lacks a value", async () => {
      const messages = json('{"a":{"b":1}}', "{}", '{"a":{"b":2}}');
      expect(await sendKeyed("k-${payload:a.b}", messages)).toMatchObject({
        codes: ["accepted", "MQB_REJECTED", "accepted"],
        keys: ["k-1", "k-2"],
      });
      expect(await sendKeyed("k-${payload:a.b}", messages, true)).toMatchObject({
        codes: ["accepted", "MQB_REJECTED", "MQB_NOT_ATTEMPTED"],
        keys: ["k-1"],
      });
    });
  });

  it("rejects a message whose binary key is not Base64", async () => {
    const messages = ["YQ==", "not Base64", "Yg"].map((key) => new Message("x", { "mqb.kafka.key_base64": key }));
    expect(await sendKeyed(undefined, messages)).toMatchObject({
      codes: ["accepted", "MQB_REJECTED", "accepted"],
      keys: ["a", "b"],
    });
    expect(await sendKeyed(undefined, messages, true)).toMatchObject({
      codes: ["accepted", "MQB_REJECTED", "MQB_NOT_ATTEMPTED"],
      keys: ["a"],
    });
  });

  describe("under on_error: fail", () => {
    it("a partition gets no record after one that the broker rejects", async () => {
      const messages = ["a", randomBytes(4000), "b", "c"].map((value) => new Message(value, new Map([["k", "1"]])));
      expect(await sendKeyed("k", messages, true)).toMatchObject({
        codes: ["accepted", "MQB_MESSAGE_TOO_LARGE", "MQB_NOT_ATTEMPTED", "MQB_NOT_ATTEMPTED"],
        keys: ["1"],
      });
    });

    it("a transaction commits only the records before a rejected one, in every run", async () => {
      const from = await topicWith([{ value: "a" }, { value: randomBytes(4000) }, { value: "b" }]);
      const to = await topicWith([], SMALL_RECORDS);
      const input = kafka(from, { group_id: from });
      const config = { on_error: "fail", exit_on_empty: true, input, output: kafka(to, { transactional_id: to }) };
      for (let run = 0; run < 2; run++)
        expect(codeOf((await (await startRoute(config)).done).error)).toBe("MQB_CORE_MESSAGE_FAILED");
      expect(await committedTotal(from)).toBe(1);
      expect(await valuesIn(to)).toEqual(["a"]);
    });
  });

  it("an output does not create a topic again that was deleted while its route was running", async () => {
    const topic = await topicWith([]);
    const context = { session: new Session() };
    await (await openOutput({ url: KAFKA_URL, topic }, context)).close();
    await withAdmin(async (admin) => {
      await admin.deleteTopics({ topics: [topic] });
      await expect.poll(() => admin.listTopics()).not.toContain(topic);
    });
    const reopening = openOutput({ url: KAFKA_URL, topic }, context);
    await expect(reopening).rejects.toMatchObject({ code: "MQB_NOT_FOUND", kind: "connection" });
  });
});
