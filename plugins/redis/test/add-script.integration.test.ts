import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { batchOf, Message, systemClock } from "@mqb/sdk";
import { fakeContext } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { adminClient, REDIS_URL, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);
const numbered = (count: number) => Array.from({ length: count }, (_, n) => new Message(String(n)));

/** A stream, and an ACL user of the same name who may run `commands` on it. */
async function setUp(commands: readonly string[], options: object = {}) {
  const stream = uniqueName();
  await admin.call("acl", ["SETUSER", stream, "on", ">s3cret", `~${stream}`, ...commands]);
  onTestFinished(async () => void (await admin.multi().del(stream).acl("DELUSER", stream).exec()));
  const config = schema.parse({ url: REDIS_URL, stream, username: stream, password: "s3cret", ...options });
  const context = fakeContext({ side: "output", clock: systemClock });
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

it("adds a batch with a script", async () => {
  const { stream, open, expectStored } = await setUp(["+xadd", "+eval"]);
  const messages = [...numbered(100), new Message(Buffer.from([0, 0xff])), new Message("")];
  expect(await (await open())(messages)).toBeUndefined();
  await expectStored(messages);
  expect(await admin.client("LIST")).toMatch(new RegExp(`cmd=eval user=${stream}`));
});

it.each([
  ["more fields than Lua can unpack", [new Message("wide", new Map(numbered(5000).map((key) => [key.text(), ""])))]],
  ["a large entry", [new Message("x".repeat(100_000))]],
  ["more entries than one call takes", numbered(5000)],
])("keeps the order of a batch with %s", async (_name, middle) => {
  const { open, expectStored } = await setUp(["+xadd", "+eval"]);
  const messages = [...numbered(3), ...middle, ...numbered(3)];
  expect(await (await open())(messages)).toBeUndefined();
  await expectStored(messages);
});

it("gives each entry its own outcome after one fails in the script", async () => {
  const { open, expectStored } = await setUp(["+@stream", "+@transaction", "+eval"], { id: "${payload:id}" });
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

it("sends commands if the user may not run scripts, and tries a script only once", async () => {
  const { stream, open, expectStored } = await setUp(["+xadd"]);
  const send = await open();
  expect([await send(numbered(5)), await send(numbered(5))]).toEqual([undefined, undefined]);
  await expectStored([...numbered(5), ...numbered(5)]);
  const denials = ((await admin.acl("LOG", 128)) as unknown[][]).filter((entry) => entry.includes(stream));
  expect(denials.find((entry) => entry.includes("eval"))?.slice(0, 2)).toEqual(["count", 1]);
});

it("sends commands after a proxy has closed the connection at a script", async () => {
  const { hostname, port } = new URL(REDIS_URL);
  const proxy = createServer((socket) => {
    const upstream = connect(Number(port), hostname);
    for (const side of [socket, upstream]) side.on("error", () => {});
    socket.on("data", (bytes) => (bytes.includes("\r\neval\r\n") ? socket.destroy() : upstream.write(bytes)));
    socket.on("close", () => upstream.destroy());
    upstream.pipe(socket);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const url = `redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const { open, expectStored } = await setUp(["+@all"], { url });
  const lost = { error: { kind: "connection" } };
  expect(await (await open())(numbered(2))).toMatchObject([lost, lost]);
  expect(await (await open())(numbered(2))).toBeUndefined();
  await expectStored(numbered(2));
});
