import { createHash, createHmac } from "node:crypto";
import { ACCEPTED, ACK, batchOf, type Disposition, failed, Message, NACK, type Outcome } from "@mqb/sdk";
import { fakeContext } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin, { type EditConfig, type SplitConfig } from "../src/index.ts";

const { signal } = new AbortController();
const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");

async function parse(name: string, config: unknown) {
  const definition = plugin.middlewares![name]!;
  const result = await definition.schema["~standard"].validate(config);
  if (result.issues) throw new Error(JSON.stringify(result.issues));
  return { definition, settings: result.value };
}

/** Sends messages through an output middleware. */
async function send(name: string, config: unknown, messages: (string | Message)[], overrides: object = {}) {
  const { definition, settings } = await parse(name, config);
  const sent: Message[] = [];
  const base = fakeContext();
  const context = { ...base, below: {}, children: [], ...overrides };
  const sink = {
    async send(batch: Iterable<Message>): Promise<Outcome[]> {
      sent.push(...batch);
      return Array.from(batch, (message) => (message.text() === '"fail"' ? failed(new Error("busy")) : ACCEPTED));
    },
    async close() {},
  };
  const publisher = await definition.output!(sink, settings, context as never);
  const batch = batchOf(messages.map((one) => (typeof one === "string" ? new Message(one) : one)));
  const outcomes = await publisher.send(batch, signal);
  return { sent, texts: sent.map((message) => message.text()), outcomes: outcomes!, log: base.log };
}

describe("metadata that repeats a hidden field", () => {
  const EMAIL = "ada@example.com";
  const KEY = "mqb.kafka.key";
  const HASH = { hash: "email", hash_key: "K" };
  const hmac = (text: string) => createHmac("sha256", "K").update(text).digest("hex");
  const HASHED = hmac(EMAIL);
  const record = (metadata: Record<string, string>) =>
    new Message(`{"id":7,"age":7,"phone":"5550123","email":"${EMAIL}"}`, metadata);

  it.each([
    [HASH, KEY, EMAIL, HASHED],
    [HASH, KEY, `{"email":"${EMAIL}","n":1}`, `{"email":"${HASHED}","n":1}`],
    [HASH, KEY, `tenant-1:${EMAIL}`, `tenant-1:${HASHED}`],
    [HASH, KEY, "7", "7"],
    [HASH, KEY, "Ada@Example.com", hmac("Ada@Example.com")],
    [{ ...HASH, hash: "phone" }, KEY, "user:5550123", `user:${hmac("5550123")}`],
    [{ ...HASH, hash: "age" }, KEY, "7", "7"],
    [{ mask: "age" }, KEY, "7", "7"],
    [{ mask: "age" }, "version", "7", "7"],
    [{ mask: "age" }, "X-User-Age", "7", "*"],
    [{ ...HASH, record_key: "keep" }, KEY, EMAIL, EMAIL],
    [{ remove: "email", record_key: "hash", hash_key: "K" }, KEY, EMAIL, HASHED],
    [HASH, "x-user", EMAIL, HASHED],
    [HASH, "x-user", `n${EMAIL}`, `n${EMAIL}`],
    [HASH, "http_query", "user=ada%40example.com&a=1", `user=${HASHED}&a=1`],
    [{ ...HASH, hash: "id" }, "amqp_priority", "7", "7"],
    [{ ...HASH, metadata: { "x-user": "${payload:email}" } }, "x-user", "", HASHED],
    [{ mask: "email", mask_keep_last: 3 }, "x-user", EMAIL, "************com"],
    [{ mask: "email", metadata: { [KEY]: "${payload:id}" } }, KEY, EMAIL, "7"],
    [{ remove: "email" }, KEY, EMAIL, EMAIL],
  ])("%j turns %s: %s into %s", async (config, name, before, after) => {
    const { sent } = await send("edit", config, [record({ [name]: before })]);
    expect(sent[0]!.metadata.get(name)).toBe(after);
  });

  it.each([
    [{ mask: "email" }, { [KEY]: EMAIL }, "MQB_TRANSFORM_MASKED_KEY"],
    [
      HASH,
      { "mqb.kafka.key_base64": Buffer.from(`\0\0\x01\x1e${EMAIL}`).toString("base64") },
      "MQB_TRANSFORM_BINARY_KEY",
    ],
    [HASH, { "mqb.kafka.key_base64": EMAIL }, "MQB_TRANSFORM_INVALID_KEY"],
  ])("%j rejects a record with %j, unless the target ignores the key", async (config, metadata, code) => {
    const { sent, outcomes } = await send("edit", config, [record(metadata)]);
    expect([sent, outcomes]).toMatchObject([[], [{ type: "failed", error: { kind: "permanent", code } }]]);
    for (const below of [{ ignoresKey: true }, { payloadOnly: true }])
      expect((await send("edit", config, [record(metadata)], { below })).sent).toHaveLength(1);
  });

  it.each(["", "{}", '{"email":null}', '{"email":"new@example.com"}'])(
    "the key of %j is treated like earlier keys",
    async (payload) => {
      const keyAfter = async (first: string, key: string) =>
        (
          await send("edit", HASH, [record({ [KEY]: first }), new Message(payload, { [KEY]: key })])
        ).sent[1]!.metadata.get(KEY);
      expect(await keyAfter(EMAIL, "tom@example.com")).toBe(hmac("tom@example.com"));
      expect(await keyAfter("7", "8")).toBe("8");
    },
  );

  it.each([
    ["", "8"],
    ["{}", EMAIL],
    ['{"email":null}', "5550123"],
  ])("a first record %j with the key %s needs record_key", async (payload, key) => {
    const sendWith = (options: object) => send("edit", { ...HASH, ...options }, [new Message(payload, { [KEY]: key })]);
    expect((await sendWith({})).outcomes).toMatchObject([{ error: { code: "MQB_TRANSFORM_UNKNOWN_KEY" } }]);
    expect((await sendWith({ record_key: "hash" })).sent[0]!.metadata.get(KEY)).toBe(hmac(key));
    expect((await sendWith({ record_key: "keep" })).sent[0]!.metadata.get(KEY)).toBe(key);
  });

  it("a first record without the field keeps a key that its payload shows", async () => {
    const { sent } = await send("edit", HASH, [new Message('{"id":8}', { [KEY]: "8" })]);
    expect(sent[0]!.metadata.get(KEY)).toBe("8");
  });

  it("a second spelling next to the field is rejected, unless the step names it too", async () => {
    const payload = '{"email":null,"Email":"ab"}';
    expect((await send("edit", HASH, [payload])).outcomes).toMatchObject([{ error: { code: "MQB_FIELD_MISSPELLED" } }]);
    expect((await send("edit", { mask: "email,Email" }, [payload])).texts).toEqual(['{"email":null,"Email":"**"}']);
    expect((await send("edit", { remove: "email" }, [payload])).texts).toEqual(['{"Email":"ab"}']);
  });
});

describe("edit", () => {
  const EXACT = '"id":12345678901234567890, "price":1.10,"s":"\\u00e9"';

  it.each([
    [{ "mqb.kafka.*": null }, ["mqb_kafka_key", "a", "mqb.src.offset"]],
    [{ "*": null, a: "${metadata:mqb.kafka.key}" }, ["mqb.src.offset", "a"]],
    [{ "*key": null, "mqb.src.*": null }, ["a"]],
  ])("removes metadata by pattern: %j", async (metadata, expected) => {
    const keys = ["mqb.kafka.key", "mqb_kafka_key", "a", "mqb.src.offset"];
    const { sent } = await send("edit", { metadata }, [new Message("x", new Map(keys.map((key) => [key, "v"])))]);
    expect([...sent[0]!.metadata.keys()]).toEqual(expected);
  });

  it("wraps any text in a record, before the other options apply", async () => {
    const messages = [
      new Message("21.50", new Map([["topic", "a/b"]])),
      '{"t":1}',
      "",
      new Message(Uint8Array.of(255)),
    ];
    const { texts, outcomes } = await send("edit", { wrap: "value", set: { topic: "${metadata:topic}" } }, messages);
    expect(texts.map((text) => JSON.parse(text) as unknown)).toEqual([
      { value: "21.50", topic: "a/b" },
      { value: '{"t":1}', topic: null },
      { value: "", topic: null },
    ]);
    expect(outcomes.at(-1)!.type).toBe("failed");
  });

  it("reads the fields of a payload that it wraps", async () => {
    const set = { kind: "${payload:type}", copy: "${payload:body}" };
    const config = { wrap: "body", set, metadata: { kind: "${payload:type}" } };
    const body = '{"type":"a","n":2}';
    const { texts, sent } = await send("edit", config, [body]);
    expect(JSON.parse(texts[0]!)).toEqual({ body, kind: "a", copy: body });
    expect(sent[0]!.metadata.get("kind")).toBe("a");
  });

  it("renames fields in place, also in the key and old row of a change event", async () => {
    const metadata = new Map([
      ["mqb.change.key", '{"a":1}'],
      ["mqb.change.old_row", '{"a":1,"b":2}'],
    ]);
    const messages = [new Message('{"a":1,"n":1.10,"b":3}', metadata), '{"n":1}', '{"n":1,"m":2}'];
    const { sent, texts, outcomes } = await send("edit", { rename: { a: "b", b: "a", n: "m" } }, messages);
    expect(texts).toEqual(['{"b":1,"m":1.10,"a":3}', '{"m":1}']);
    expect([...sent[0]!.metadata.values()]).toEqual(['{"b":1}', '{"b":1,"a":2}']);
    expect(outcomes.map(({ type }) => type)).toEqual(["accepted", "accepted", "failed"]);
  });

  it("hashes the keys of a change event like its row", async () => {
    const metadata = new Map([
      ["mqb.change.key", '{"email":"a@b","n":1}'],
      ["mqb.change.previous_key", '{"email":"old","n":1}'],
    ]);
    const { sent } = await send("edit", { hash: "email", hash_key: false }, [
      new Message('{"email":"a@b","n":1}', metadata),
    ]);
    expect([...sent[0]!.metadata.values()]).toEqual([sent[0]!.text(), `{"email":"${sha256("old")}","n":1}`]);
  });

  it.each<[EditConfig, string, string]>([
    [{ set: { a: "x", "b.c": [1, null] } }, `{${EXACT}}`, `{${EXACT},"a":"x","b":{"c":[1,null]}}`],
    [{ set: { n: "${payload:a}" }, remove: "a" }, '{"a":1e400,"z":0.10}', '{"z":0.10,"n":1e400}'],
    [
      { set: { n: 'id "${payload:a}"', m: "${payload:no}", k: "x${metadata:no}" } },
      '{"a":7}',
      '{"a":7,"n":"id \\"7\\"","m":null,"k":null}',
    ],
    [
      { remove: ["x", "l[*].s", '["a.b"]'] },
      `{"x":1,${EXACT},"l":[{"s":1,"t":2},3],"a.b":1}`,
      `{${EXACT},"l":[{"t":2},3]}`,
    ],
    [
      { hash: ["a", "b", "c"], hash_key: false },
      '{"a":"7","b":7,"c":null}',
      `{"a":"${sha256("7")}","b":"${sha256("7")}","c":null}`,
    ],
    [
      { hash: "a", hash_key: "k" },
      '{"\\u0061":"é"}',
      `{"\\u0061":"${createHmac("sha256", "k").update("é").digest("hex")}"}`,
    ],
    [{ set: { h: "${payload:a}" }, hash: "h", hash_key: false }, '{"a":"x"}', `{"a":"x","h":"${sha256("x")}"}`],
    [
      { mask: "l[*]", mask_keep_last: 2 },
      '{"l":["😀abc",12345,"ab",{"a":1},null]}',
      '{"l":["**bc","***45","**","****",null]}',
    ],
    [{ remove: "a" }, "", ""],
  ])("%j changes %s", async (config, payload, expected) => {
    expect((await send("edit", config, [payload])).texts).toEqual([expected]);
  });

  it("sets and removes metadata, and keeps the id and a binary payload", async () => {
    const message = new Message(Buffer.of(255), new Map(Object.entries({ a: "1", b: "2", c: "3" })));
    const { sent } = await send("edit", { metadata: { a: null, b: "${payload:no}", d: "${metadata:a}!", e: 5 } }, [
      message,
    ]);
    expect(Object.fromEntries(sent[0]!.metadata)).toEqual({ c: "3", d: "1!", e: "5" });
    expect([sent[0]!.id, sent[0]!.payload]).toEqual([message.id, message.payload]);
  });

  it.each<[EditConfig, string]>([
    [{ mask: "a" }, "a=secret"],
    [{ mask: "a" }, '{"a":"secret","a":"other"}'],
    [{ set: { "a.b": 1 } }, '{"a":"would be lost"}'],
    [{ set: { "a[1]": 1 } }, '{"a":[0]}'],
    [{ set: { a: 1 } }, "[1]"],
  ])("%j rejects %s", async (config, payload) => {
    const { sent, outcomes } = await send("edit", config, [payload]);
    expect([sent, outcomes]).toMatchObject([[], [{ type: "failed", error: { kind: "permanent" } }]]);
  });

  it("warns once about a field that may be misspelled", async () => {
    const { log } = await send("edit", { hash: "emial", hash_key: false }, ['{"email":"a"}', '{"email":"b"}']);
    expect(log.entries.map(({ message }) => message)).toEqual([
      expect.stringContaining('"emial" (did you mean "email"?)'),
    ]);
  });

  it.each([
    ["${metadata:filename}", [expect.stringMatching(/metadata:filename.*metadata keys: origin/)]],
    ["${payload:nmae}", [expect.stringMatching(/"nmae" \(did you mean "name"\?\)/)]],
    ["${payload:message_id}", [expect.stringContaining('did you mean the metadata "amqp_message_id"')]],
    ["${payload:name}", []],
    ["${metadata:origin}", []],
  ])("warns once if the template %s of set finds no value", async (source, expected) => {
    const message = new Message('{"name":null}', new Map(Object.entries({ origin: "a", amqp_message_id: "m" })));
    const { log } = await send("edit", { set: { source } }, [message, message]);
    expect(log.entries.map(({ message }) => message)).toEqual(expected);
  });
});

describe("split", () => {
  it.each<[SplitConfig, string, string[]]>([
    [{}, ' [ 1.10 , {"a": [ "]" ]},"x" ] ', ["1.10", '{"a": [ "]" ]}', '"x"']],
    [{}, "[ ]", []],
    [
      { path: "o.l", keep_parent: true },
      '{"n":1e400,"o":{"l":[1,2]}}',
      ['{"n":1e400,"o":{"l":1}}', '{"n":1e400,"o":{"l":2}}'],
    ],
    [{ rows_only: true }, ' [ {"a":[1]} , {} ] ', ['{"a":[1]}', "{}"]],
    [{ rows_only: true }, '{"a":1}\r\n{"a":2}\n', ['{"a":1}', '{"a":2}']],
    [{ rows_only: true }, "[ ]", []],
    ...["{}", '{\n"a":1}\n', "[{},1]", "[{}", "[{}] x", "{}\nx", "1", " "].map(
      (payload): [SplitConfig, string, string[]] => [{ rows_only: true }, payload, [payload]],
    ),
    [{ path: "l", keep_parent: true }, '{"l":[]}', ['{"l":null}']],
    [{ path: "o.l" }, '{"o":[{"l":[1,2]}, {"l":[]}, {"l":[3]}]}', ["1", "2", "3"]],
    [{ path: "o[1].l" }, '{"o":[{"l":[1,2]},{"l":[3]}]}', ["3"]],
    [{ path: "$[*].l" }, ' [{"l":[1]},{"l":[[2]]}] ', ["1", "[2]"]],
    [
      { path: "o[*].l[*]", keep_parent: true },
      '{"o":[{"id":1,"l":[1,2]},{"l":[],"id":2}],"n":0}',
      ['{"o":{"id":1,"l":1},"n":0}', '{"o":{"id":1,"l":2},"n":0}', '{"o":{"l":null,"id":2},"n":0}'],
    ],
  ])("%j splits %s", async (config, payload, expected) => {
    expect((await send("split", config, [payload])).texts).toEqual(expected);
  });

  it.each(["{}", '{"l":1}', '{"l":[1,2,3]}', '{"l":[1'])("rejects %s", async (payload) => {
    const { outcomes } = await send("split", { path: "l", max_parts: 2 }, [payload]);
    expect(outcomes).toMatchObject([{ type: "failed", error: { kind: "permanent" } }]);
  });

  it.each([
    ['{"o":[{"l":[1,2]},{"l":[3]}]}', "more than 2 items"],
    ['{"o":[{"l":[1]},{}]}', "it is missing"],
    ['{"n":1,"orders":[]}', "a path can start with these arrays: orders"],
  ])("rejects %s for a path through an array", async (payload, reason) => {
    const { outcomes, texts } = await send("split", { path: "o.l", max_parts: 2 }, [payload]);
    expect(outcomes).toMatchObject([{ type: "failed", error: { message: expect.stringContaining(reason) } }]);
    expect(texts).toEqual([]);
  });

  it("gives parts distinct identities that are the same on redelivery", async () => {
    const metadata = new Map(Object.entries({ "mqb.id": "o1", "mqb.src.kafka_offset": "5", tenant: "t" }));
    const messages = [new Message("[0,0]", metadata), new Message("[0,0]")];
    const [first, again] = [await send("split", {}, messages), await send("split", {}, messages)];
    const ids = first.sent.map(({ id }) => id);
    expect(new Set([...ids, ...messages.map(({ id }) => id)]).size).toBe(6);
    expect(again.sent.map(({ id }) => id)).toEqual(ids);
    expect(Object.fromEntries(first.sent[1]!.metadata)).toEqual({
      "mqb.id": "o1#1",
      "mqb.src.kafka_offset": "5",
      tenant: "t",
      "mqb.split.index": "1",
      "mqb.split.count": "2",
      "mqb.split.parent_id": messages[0]!.id,
    });
  });

  it("writes no part of a rejected message, and passes a tombstone unchanged", async () => {
    const tombstone = new Message("", { tenant: "t" });
    const { sent, texts } = await send("split", { max_parts: 3 }, ["[1,2,3]", "[4,5,6,7]", tombstone, "[]", "[8]"]);
    expect(texts).toEqual(["1", "2", "3", "", "8"]);
    expect(sent.map(({ metadata }) => metadata.get("mqb.split.count"))).toEqual(["3", "3", "3", undefined, "1"]);
    expect([sent[3]!.id, sent[3]!.metadata]).toEqual([tombstone.id, tombstone.metadata]);
  });

  it("accepts a message only if all parts are accepted", async () => {
    const { outcomes } = await send("split", {}, ['[1,"fail",2]', "[3,4]"]);
    expect(outcomes.map(({ type }) => type)).toEqual(["failed", "accepted"]);
  });

  it("acks the source only for messages whose parts are all acked", async () => {
    const { definition, settings } = await parse("split", {});
    let committed: readonly Disposition[] | undefined;
    const batch = batchOf([new Message("[1,2]"), new Message("[3,4]")]);
    const commit = async (dispositions?: readonly Disposition[]) => void (committed = dispositions);
    const source = { receive: async () => ({ batch, commit }), async close() {} };
    const consumer = await definition.input!(source, settings, fakeContext() as never);
    await (await consumer.receive(10, signal)).commit([ACK, ACK, NACK, ACK]);
    expect(committed).toEqual([ACK, NACK]);
  });
});
