import { batchOf, Message } from "@mqb/sdk";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";
import { fakeContext } from "@mqb/testkit";
import type { Redis } from "ioredis";
import { describe, expect, it, onTestFinished } from "vitest";
import { ackAndDelete } from "../src/ack-delete.ts";
import { schema } from "../src/config.ts";
import { copy } from "../src/copy.ts";
import plugin from "../src/index.ts";
import { configOfUri } from "../src/url.ts";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);
const rows = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, n) => `{"n":"${from + n}"}`);

function requestOf(request: Partial<CopyRequest>): CopyRequest {
  return { peer: {}, sameType: {}, drain: true, peek: request.last !== undefined, ...request } as CopyRequest;
}

/** A stream with the entries `n-0` for n from 1 to `count`. */
async function createStream(count = 0) {
  const stream = uniqueName();
  onTestFinished(async () => void (await admin.del(stream)));
  await Promise.all(Array.from({ length: count }, (_, n) => admin.xadd(stream, `${n + 1}-0`, "n", n + 1)));
  const written = { url: REDIS_URL, stream };
  return {
    stream,
    source: (more: RawConfig = {}, request: Partial<CopyRequest> = {}) => ({
      redis_streams: copy.source!({ ...written, ...more }, requestOf(request)).config,
    }),
    target: (more: RawConfig = {}) => ({ redis_streams: copy.target!({ ...written, ...more }, requestOf({})).config }),
    ids: async () => (await admin.xrange(stream, "-", "+")).map(([id]) => id),
    fields: async () => (await admin.xrangeBuffer(stream, "-", "+")).map(([, fields]) => fields),
  };
}

async function read(input: object): Promise<string[]> {
  const { drain, texts } = testBridge();
  await drain({ input, drain_end: "backlog" });
  return texts();
}

async function write({ redis_streams }: { redis_streams: RawConfig }, messages: Message[], drain?: object) {
  const context = fakeContext({ side: "output", drain });
  const publisher = await plugin.endpoints!["redis_streams"]!.output!.open(schema.parse(redis_streams), context);
  try {
    return await publisher.send(batchOf(messages), context.signal);
  } finally {
    await publisher.close();
  }
}

it.each([
  [{}, {}, "failed"],
  [{}, { require_subscriber: false }, "accepted"],
  [undefined, {}, "accepted"],
  [undefined, { require_subscriber: true }, "failed"],
])("a channel without subscribers: with the drain %j and %j, a message is %s", async (drain, options, type) => {
  const redis_streams = { url: REDIS_URL, channel: uniqueName(), ...options };
  const outcomes = await write({ redis_streams }, [new Message("a")], drain);
  expect(outcomes?.[0]?.type ?? "accepted").toBe(type);
});

describe("where a copy starts", () => {
  it.each([1, 127, 128, 200, 298, 299, 1000])("--last %i counts entries, not ids", async (last) => {
    const { stream, source } = await createStream(300);
    await admin.xdel(stream, "299-0");
    expect(await read(source({}, { last }))).toEqual([...rows(1, 298), ...rows(300, 300)].slice(-last));
  });

  it.each([{}, { group: "g" }])("start_from includes the entry that it names (%j)", async (group) => {
    for (const start_from of ["3-0", 3, "2-1", "1970-01-01T00:00:00.003Z", "1970-01-01 00:00:00.003", -2]) {
      const { source } = await createStream(4);
      expect(await read(source({ ...group, start_from }))).toEqual(rows(3, 4));
    }
  });

  it.each(["1970-01-01T00:00:00.003Z", "1970-01-01 01:00:00.003+01"])("until %s excludes its entry", async (until) => {
    const { source } = await createStream(4);
    expect(await read(source({ until }))).toEqual(rows(1, 2));
  });

  it("start_from takes both ends by name", async () => {
    const { source } = await createStream(2);
    expect(await read(source({ start_from: "earliest" }))).toEqual(rows(1, 2));
    expect(await read(source({ start_from: "latest" }))).toEqual([]);
  });

  it("a peek starts at the group's position and does not move it", async () => {
    const { stream, source } = await createStream(4);
    await admin.xgroup("CREATE", stream, "g", "2-0");
    const before = await admin.xinfo("GROUPS", stream);
    expect(await read(source({ group: "g" }, { peek: true }))).toEqual(rows(3, 4));
    expect(await admin.xinfo("GROUPS", stream)).toEqual(before);
  });

  it("rejects requests that it cannot honor", async () => {
    const { source } = await createStream();
    expect(() => source({ stream: undefined })).toThrow("names no stream");
    expect(() => source({ group: "g" }, { last: 1 })).toThrow("--last");
    expect(() => source({ delete_acked: true }, { peek: true })).toThrow("delete_acked");
  });

  it.each([
    ["//h/2", { url: "redis://h/2" }],
    ["//h/orders:eu", { url: "redis://h", stream: "orders:eu" }],
    ["//h/2/a/b%20c", { url: "redis://h/2", stream: "a/b c" }],
    ["//:pass/word@h", { url: "redis://:pass/word@h" }],
  ])("reads the URI redis:%s", (body, config) => {
    expect(configOfUri({ scheme: "redis", body, params: [] })).toEqual(config);
  });

  it("names a missing stream and a key of another type", async () => {
    const { stream, source, target } = await createStream();
    const other = await createStream(1);
    const { start } = testBridge();
    const run = (config: object) => start({ exit_on_empty: true, ...config }).then((route) => route.done);
    const failure = (config: object) =>
      run(config).then(
        ({ error }) => error,
        (error: Error) => error,
      );
    expect(String(await failure({ input: source() }))).toContain("does not exist");
    expect(await admin.exists(stream)).toBe(0);
    await admin.rpush(stream, "x");
    for (const config of [
      { input: source() },
      { input: source(), exit_on_empty: false },
      { input: other.source(), output: target() },
    ])
      expect(String(await failure(config))).toContain("holds a list, not a stream");
  });
});

it.each([{}, { group: "g" }])("a drain ends at the backlog that existed at its start (%j)", async (group) => {
  const { stream, source, ids } = await createStream(250);
  const { start, sink, texts } = testBridge();
  sink.stall();
  const route = await start({ input: source(group), exit_on_empty: true, drain_end: "backlog", batch_size: 100 });
  await Promise.all(Array.from({ length: 500 }, (_, n) => admin.xadd(stream, `${251 + n}-0`, "n", 251 + n)));
  sink.release();
  expect(await route.done).toMatchObject({ outcome: "completed" });
  const copied = texts();
  // A group delivers the rest of the batch that contains the end.
  expect(copied).toEqual(rows(1, "group" in group ? Math.min(300, copied.length) : 250));
  expect(copied.length).toBeGreaterThanOrEqual(250);
  if ("group" in group) expect([...copied, ...(await read(source(group)))]).toEqual(rows(1, (await ids()).length));
});

describe("format: auto", () => {
  it("reads back every payload and its metadata", async () => {
    const { source, target } = await createStream();
    const payloads = [
      '{"n":12345678901234567890.10,"s":"1","t":true,"z":null,"a":[1,{"b":"é"}],"o":{"base64":"AP8="},"":""}',
      '{"payload":"x","other":"y"}',
      '{"s":"\\ud800"}',
      '{"mqb.json_fields":"[\\"a\\"]","a":"1"}',
      '{"mqb_message_id":"abc"}',
      '{"mqb.change.operation":"truncate"}',
      '{"a":"1","a":"2"}',
      ...["{}", "[1]", "text", ""],
    ];
    const metadata = new Map([["a", "header"]]);
    await write(
      target(),
      payloads.map((payload) => new Message(payload, metadata)),
    );
    const { drain, sink, texts } = testBridge();
    await drain({ input: source() });
    expect(texts()).toEqual(payloads);
    expect(sink.messages.map((message) => message.metadata.get("a"))).toEqual(payloads.map(() => "header"));
    expect(await read(source({ format: "normal" }))).toEqual(payloads);
  });

  it("writes only the members with keep_types: false, and format: fields rejects other payloads", async () => {
    const { target, fields } = await createStream();
    const outcomes = await write(target({ format: "fields", keep_types: false }), [
      new Message('{"n":1}'),
      new Message("x"),
    ]);
    expect(outcomes).toMatchObject([{ type: "accepted" }, { error: { kind: "permanent" } }]);
    expect((await fields()).map(String)).toEqual(["n,1"]);
  });

  it("keeps every field of another client's entry, also in a copy to Redis", async () => {
    const [from, to] = [await createStream(), await createStream()];
    const binary = Buffer.from([0, 255]);
    for (const fields of [
      ["type", "order", "payload", "{}"],
      ["payload", "x"],
      ["a", "1", "a", "2"],
      ["image", binary],
    ])
      await admin.xadd(from.stream, "*", ...fields);
    await write(from.target({ format: "normal" }), [new Message('{"n":1}', new Map([["k", "v"]]))]);
    expect(await read(from.source())).toEqual([
      '{"type":"order","payload":"{}"}',
      '{"payload":"x"}',
      '[["a","1"],["a","2"]]',
      '{"image":{"base64":"AP8="}}',
      '{"n":1}',
    ]);
    await testBridge().drain({ input: from.source(), output: to.target() });
    expect(await to.fields()).toEqual(await from.fields());
  });

  it("does not let a typed field add members", async () => {
    const { stream, source } = await createStream();
    await admin.xadd(stream, "*", "a", '1,"admin":true', "mqb.json_fields", '["a"]');
    expect(await read(source())).toEqual(['{"a":"1,\\"admin\\":true"}']);
  });
});

it("keep_entry_ids skips the entries that the target has, and rejects different ones", async () => {
  const [from, to, other] = [await createStream(3), await createStream(2), await createStream()];
  await admin.xadd(other.stream, "1-0", "n", "different");
  const { drain, start } = testBridge();
  const input = from.source({ source_metadata: true });
  await drain({ input, output: to.target({ keep_entry_ids: true }), on_error: "fail" });
  expect(await to.ids()).toEqual(["1-0", "2-0", "3-0"]);
  const route = await start({
    input,
    output: other.target({ keep_entry_ids: true }),
    on_error: "fail",
    exit_on_empty: true,
  });
  expect(await route.done).toMatchObject({ outcome: "failed" });
});

describe("delete_acked", () => {
  const withoutCommand = {
    call: (command: string, args: string[]) => admin.call(command === "xackdel" ? "xackdel-missing" : command, args),
  } as unknown as Redis;

  it.each([
    ["XACKDEL", admin],
    ["a script on older servers", withoutCommand],
  ])("keeps what another group has not read or acknowledged, with %s", async (_, client) => {
    const { stream, ids } = await createStream(11);
    const all = await ids();
    for (const [group, count] of [
      ["g", 11],
      ["other", 9],
    ] as const) {
      await admin.xgroup("CREATE", stream, group, "0");
      await admin.xreadgroup("GROUP", group, "c", "COUNT", count, "STREAMS", stream, ">");
    }
    await admin.xack(stream, "other", ...all.slice(1, 9));
    await ackAndDelete(client, stream, "g")(all);
    expect(await ids()).toEqual(["1-0", "10-0", "11-0"]);
    expect((await admin.xpending(stream, "g"))[0]).toBe(0);
  });

  it("keeps an entry that the route drops", async () => {
    const [from, to] = [await createStream(2), await createStream()];
    await admin.xadd(from.stream, "3-0", "payload", "text", "mqb_message_id", "1");
    const config = { input: from.source({ delete_acked: true }), output: to.target({ format: "fields" }) };
    await (await testBridge().start({ ...config, exit_on_empty: true })).done;
    expect(await from.ids()).toEqual(["3-0"]);
  });
});
