import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { batchOf, codeOf, Message, systemClock } from "@mqb/sdk";
import { fakeContext } from "@mqb/testkit";
import { Redis } from "ioredis";
import { describe, expect, it, onTestFinished } from "vitest";
import { addWithScript } from "../src/add-script.ts";
import { CommandWriter } from "../src/command-writer.ts";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { adminClient, REDIS_URL, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);
const numbered = (count: number) => Array.from({ length: count }, (_, n) => new Message(String(n)));

/** A stream, and an ACL user of the same name who may run `commands` on it. */
async function setUp(commands: readonly string[], options: object = {}, stopsAtFailure = false) {
  const stream = uniqueName();
  await admin.call("acl", ["SETUSER", stream, "on", ">s3cret", `~${stream}`, ...commands]);
  onTestFinished(async () => void (await admin.multi().del(stream).acl("DELUSER", stream).exec()));
  const config = schema.parse({ url: REDIS_URL, stream, username: stream, password: "s3cret", ...options });
  const context = fakeContext({ side: "output", clock: systemClock, stopsAtFailure });
  const open = async () => {
    const publisher = await plugin.endpoints!["redis_streams"]!.output!.open(config, context);
    onTestFinished(() => publisher.close());
    return (messages: Message[]) => publisher.send(batchOf(messages), context.signal);
  };
  const expectStored = async (messages: readonly Message[]) => {
    const stored = (await admin.xrangeBuffer(stream, "-", "+")).map(([, fields]) => fields[1]!.toString("hex"));
    expect(stored).toEqual(messages.map(({ payload }) => Buffer.from(payload).toString("hex")));
  };
  return { stream, open, expectStored };
}

it("adds a batch with no other command than XADD", async () => {
  const { open, expectStored } = await setUp(["+xadd"]);
  const messages = [...numbered(100), new Message(Buffer.from([0, 0xff])), new Message("")];
  expect(await (await open())(messages)).toBeUndefined();
  await expectStored(messages);
});

it.each([
  ["many fields", [new Message("wide", new Map(numbered(5000).map((key) => [key.text(), ""])))]],
  ["a large entry", [new Message("x".repeat(100_000))]],
  ["more entries than one buffer takes", numbered(5000)],
])("keeps the order of a batch with %s", async (_name, middle) => {
  const { open, expectStored } = await setUp(["+xadd"]);
  const messages = [...numbered(3), ...middle, ...numbered(3)];
  expect(await (await open())(messages)).toBeUndefined();
  await expectStored(messages);
});

it("gives each entry its own outcome after one fails in a transaction", async () => {
  const { open, expectStored } = await setUp(["+@stream", "+@transaction"], { id: "${payload:id}" });
  const [a, b, late, c] = ["1-1", "3-1", "2-1", "4-1"].map((id) => new Message(JSON.stringify({ id })));
  expect(await (await open())([a!, b!, late!, b!, c!])).toMatchObject([
    { type: "accepted" },
    { type: "accepted" },
    { error: { code: "MQB_REJECTED" } },
    { type: "deduplicated" },
    { type: "accepted" },
  ]);
  await expectStored([a!, b!, c!]);
});

it.each([
  ["+eval", "MQB_PERMISSION_DENIED", /NOPERM/],
  ["+@all", "MQB_UNAVAILABLE", /WRONGTYPE/],
])("with %s, reports the error of XADD as %s", async (commands, code, message) => {
  const { stream, open } = await setUp([commands]);
  await admin.set(stream, "text");
  const outcome = { error: { code, kind: "connection", cause: { message: expect.stringMatching(message) } } };
  expect(await (await open())(numbered(2))).toMatchObject([outcome, outcome]);
});

it.each([
  [false, ["accepted", "MQB_REJECTED", "accepted"], ["1", "2"]],
  [true, ["accepted", "MQB_REJECTED", "MQB_NOT_ATTEMPTED"], ["1"]],
])("with stopsAtFailure %s, a payload without fields gives %j", async (stops, results, stored) => {
  const { open, expectStored } = await setUp(["+xadd"], { format: "fields" }, stops);
  const outcomes = await (await open())(['{"a":"1"}', "text", '{"a":"2"}'].map((text) => new Message(text)));
  expect(outcomes?.map((outcome) => (outcome.type === "failed" ? codeOf(outcome.error) : outcome.type))).toEqual(
    results,
  );
  await expectStored(stored.map((text) => new Message(text)));
});

it("fails the entries that follow a failed one of their stream, and no others", async () => {
  const { stream, open } = await setUp(["+xadd", "~*"], { stream: "${payload:to}" });
  const other = uniqueName();
  onTestFinished(async () => void (await admin.del(other)));
  await admin.set(other, "text");
  const targets = Array.from({ length: 3000 }, (_, n) => (n % 7 === 0 ? other : stream));
  const outcomes = await (await open())(targets.map((to) => new Message(JSON.stringify({ to }))));
  expect(outcomes?.map(({ type }) => type)).toEqual(targets.map((to) => (to === other ? "failed" : "accepted")));
});

it("accepts only the entries that were confirmed before the connection closed", async () => {
  const { hostname, port } = new URL(REDIS_URL);
  const proxy = createServer((socket) => {
    const upstream = connect(Number(port), hostname);
    for (const side of [socket, upstream]) side.on("error", () => {});
    socket.on("close", () => upstream.destroy());
    socket.pipe(upstream);
    upstream.on("data", (bytes: Buffer) => {
      const firstId = /^\$\d+\r\n\d+-\d+\r\n/.exec(bytes.toString())?.[0];
      if (socket.writableEnded) return;
      if (firstId) socket.end(firstId);
      else socket.write(bytes);
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const url = `redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const { open } = await setUp(["+@all"], { url });
  const [first, ...rest] = (await (await open())(numbered(1000)))!;
  expect(first).toEqual({ type: "accepted" });
  expect(rest).toMatchObject(numbered(999).map(() => ({ error: { kind: "connection" } })));
});

describe("the script of a cluster", () => {
  async function setUpScript(commands: readonly string[]) {
    const { stream, expectStored } = await setUp(commands);
    const client = new Redis(REDIS_URL, { protocol: 2, username: stream, password: "s3cret", enableReadyCheck: false });
    onTestFinished(() => client.disconnect());
    const { log, session } = fakeContext({ side: "output" });
    const addLeading = addWithScript(await CommandWriter.load(), [], { client, log, session });
    const entry = (value: string, id = "*", more: string[] = []) => ({
      stream,
      id,
      fields: ["payload", value, ...more],
    });
    return { stream, addLeading, entry, expectStored };
  }

  it.each([
    ["an entry that fails", "text", "0-1", []],
    ["a large entry", "x".repeat(100_000), "*", []],
    ["an entry with more fields than Lua can unpack", "wide", "*", new Array<string>(10_000).fill("")],
  ])("stops at %s", async (_name, value, id, more) => {
    const { addLeading, entry, expectStored } = await setUpScript(["+xadd", "+eval"]);
    expect(await addLeading([entry("0"), entry("1"), entry(value, id, more), entry("2")])).toBe(2);
    await expectStored(numbered(2));
  });

  it("adds the start of more entries than one call takes", async () => {
    const { addLeading, entry, expectStored } = await setUpScript(["+xadd", "+eval"]);
    const added = await addLeading(numbered(10_000).map((message) => entry(message.text())));
    expect(added).toBe(8192);
    await expectStored(numbered(added));
  });

  it("is tried only once if the user may not run it", async () => {
    const { stream, addLeading, entry } = await setUpScript(["+xadd"]);
    const entries = [entry("0"), entry("1")];
    expect([await addLeading(entries), await addLeading(entries)]).toEqual([0, 0]);
    const denials = ((await admin.acl("LOG", 128)) as unknown[][]).filter((denial) => denial.includes(stream));
    expect(denials.find((denial) => denial.includes("eval"))?.slice(0, 2)).toEqual(["count", 1]);
  });
});
