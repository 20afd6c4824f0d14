import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Message, outgoingMetadata, reply } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { freshUrl, openSink, openSource } from "./sockets.ts";

const PEERS = fileURLToPath(new URL("../../../bench/peers/", import.meta.url));
const PYTHON = join(process.env["MQB_BENCH_CACHE"] ?? join(homedir(), ".cache", "mqb-bench"), "peers", "bin", "python");
const FORMATS = ["raw_framed", "raw", "json"];

const SENT = [
  new Message('{"n":12345678901234567890}', new Map([["kind", "é"]])),
  new Message("two"),
  new Message(Buffer.from([0, 255])),
];

/** The parts of a message that a format carries. */
const carried = (format: string) => (message: Message) => ({
  payload: Buffer.from(message.payload),
  ...(format !== "raw" && { metadata: outgoingMetadata(message.metadata) }),
  ...(format === "json" && { id: message.id }),
});

function python(...args: string[]) {
  const running = promisify(execFile)(PYTHON, args);
  running.catch(() => {});
  onTestFinished(() => void running.child.kill("SIGKILL"));
  return running;
}

/** Runs a route in mq-bridge. `route` receives the path of a file that contains `content`. */
function mqBridge(route: (file: object) => object, content: readonly Message[] = []) {
  const folder = mkdtempSync(join(tmpdir(), "mqb-zeromq-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [config, path] = [join(folder, "config.yaml"), join(folder, "messages.jsonl")];
  const lines = content.map(({ id, payload, metadata }) => {
    const payload_base64 = Buffer.from(payload).toString("base64");
    return `${JSON.stringify({ message_id: id, payload_base64, metadata: Object.fromEntries(metadata) })}\n`;
  });
  writeFileSync(path, lines.join(""));
  writeFileSync(config, JSON.stringify({ r: { concurrency: 1, ...route({ file: { path } }) } }));
  void python(join(PEERS, "mq_bridge_route.py"), config, "r");
  return async (count: number): Promise<Message[]> => {
    const read = () => readFileSync(path, "utf8").split("\n").slice(0, -1);
    await eventually(() => read().length >= count, "the output of mq-bridge", 30_000);
    return read().map((line) => {
      const { message_id, payload, payload_base64, metadata = {} } = JSON.parse(line);
      return new Message(
        payload ?? Buffer.from(payload_base64, "base64"),
        new Map(Object.entries(metadata)),
        message_id,
      );
    });
  };
}

beforeAll(() => void execFileSync(join(PEERS, "install.sh")), 600_000);

describe.each(FORMATS)("mq-bridge, %s", { timeout: 60_000 }, (format) => {
  const expected = SENT.map(carried(format));

  it.each([
    ["push", "pull"],
    ["pub", "sub"],
    ["req", "rep"],
  ])("reads our %s socket", async (ours, theirs) => {
    const common = { url: freshUrl(), format, ...(ours === "pub" && { topic: "news" }) };
    const read = mqBridge((output) => ({ input: { zeromq: { ...common, socket_type: theirs, bind: true } }, output }));
    const { send } = await openSink({ ...common, socket_type: ours }, true);
    expect(await send(SENT)).toBeUndefined();
    expect((await read(SENT.length)).map(carried(format))).toEqual(expected);
  });

  it.each([
    ["pull", "push"],
    ["rep", "req"],
  ])("writes to our %s socket", async (ours, theirs) => {
    const common = { url: freshUrl(), format };
    const { take } = await openSource({ ...common, socket_type: ours, bind: true });
    mqBridge((input) => ({ input, output: { zeromq: { ...common, socket_type: theirs } } }), SENT);
    expect((await take(SENT.length)).map(carried(format))).toEqual(expected);
  });

  it("publishes to our sub socket", async () => {
    const common = { url: freshUrl(), format, topic: "news" };
    const { take } = await openSource({ ...common, socket_type: "sub", bind: true });
    // An endless input, because mq-bridge discards messages until the subscription has arrived.
    mqBridge(() => ({ input: { static: "tick" }, output: { zeromq: { ...common, socket_type: "pub" } } }));
    const [first] = await take(1);
    expect([first!.text(), first!.metadata.get("mqb.src.zeromq_topic")]).toEqual(["tick", "news"]);
  });
});

describe("pyzmq", { timeout: 60_000 }, () => {
  const script = (type: string, url: string, body: string) =>
    python("-c", `import zmq\ns = zmq.Context().socket(zmq.${type})\ns.bind("${url}")\n${body}`);

  it.each([
    ["push", "PULL", ""],
    ["pub", "SUB", "b'news', "],
  ])("reads our %s socket", async (socket_type, type, topic) => {
    const url = freshUrl();
    const peer = script(type, url, `${topic && "s.subscribe('news')"}\nprint(s.recv_multipart())`);
    const { send } = await openSink({ url, socket_type, topic: "news" }, true);
    await send([new Message(Buffer.from([0, 255]), new Map([["k", "v"]]))]);
    expect((await peer).stdout).toBe(`[${topic}b'{"k":"v"}', b'\\x00\\xff']\n`);
  });

  it.each([
    ["pull", "PUSH", "s.send_multipart(frames)"],
    ["sub", "XPUB", "s.recv()\ns.send_multipart([b'news'] + frames)"],
  ])("writes to our %s socket", async (socket_type, type, send) => {
    const url = freshUrl();
    void script(type, url, `frames = [b'{"k":"v"}', b'\\x00\\xff']\n${send}\ninput()`);
    const { take } = await openSource({ url, socket_type });
    expect((await take(1)).map(carried("raw_framed"))).toEqual([
      { payload: Buffer.from([0, 255]), metadata: [["k", "v"]] },
    ]);
  });

  it("replies to our req socket", async () => {
    const url = freshUrl();
    void script("REP", url, "s.send_json([{'message_id': '1', 'payload': s.recv_string().upper()}])\ninput()");
    const { send } = await openSink({ url, socket_type: "req", format: "raw" });
    const [outcome] = (await send([new Message("ping")]))!;
    expect(outcome?.type === "replied" && outcome.message.text()).toBe("PING");
  });

  it("receives a reply from our rep socket", async () => {
    const url = freshUrl();
    const peer = script("REQ", url, "s.send(b'ping')\nprint(s.recv_json()[0]['payload'])");
    const { receive } = await openSource({ url, socket_type: "rep" });
    await (await receive()).commit([reply(new Message("pong"))]);
    expect((await peer).stdout).toBe("pong\n");
  });
});
