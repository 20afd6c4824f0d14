import { get, type IncomingMessage } from "node:http";
import { eventually, freePort } from "@mqb/testkit";
import { claim, type Lab, OUT } from "../lab.ts";
import { httpServer, listen } from "../servers.ts";

/** Counts the requests for two messages to a server that always responds with `status`. */
const alwaysResponds = (status: number) => async (lab: Lab) => {
  const { url, requests } = await httpServer(lab, () => ({ status }));
  const result = await lab.drain(lab.payloads("a", "b"), { http: { url } }, { batch_size: 1 });
  return { result, movesOn: requests.some(({ text }) => text === "b") };
};

/** Sends one message, and returns the request. */
async function send(lab: Lab, metadata: Record<string, string>, path = "") {
  const { url, requests } = await httpServer(lab);
  await lab.drain(lab.message("{}", metadata), { http: { url: url + path } });
  return requests[0];
}

export const http = [
  claim(
    "an output that gets 401",
    { mqBridge: { result: "ends", movesOn: true }, mqb: { result: "fails", movesOn: false }, log: "401" },
    alwaysResponds(401),
  ),
  claim(
    "an output that gets 404",
    { mqBridge: { result: "ends", movesOn: true }, mqb: { result: "fails", movesOn: false }, log: "404" },
    alwaysResponds(404),
  ),
  claim(
    "an output that gets 301",
    { mqBridge: { result: "ends", movesOn: true }, mqb: { result: "fails", movesOn: false }, log: "301" },
    alwaysResponds(301),
  ),
  claim(
    "a search index that responds with 401",
    { mqBridge: { movesOn: true }, mqb: { movesOn: false }, log: "401" },
    async (lab) => {
      const { url, requests } = await httpServer(lab, () => ({ status: 401 }));
      const output = { http_bulk: { url, upsert: { path: "/bulk" } } };
      await lab.drain(lab.payloads('{"a":1}', '{"b":1}'), output, { batch_size: 1 });
      return { movesOn: requests.some(({ text }) => text.includes('"b"')) };
    },
  ),
  claim(
    "http_path with dot segments",
    { mqBridge: "/a/../b", mqb: null, log: "segment" },
    async (lab) => (await send(lab, { http_path: "/a/../b" }))?.path ?? null,
  ),
  claim(
    "http_path for an output with a path",
    { mqBridge: "/b", mqb: "/a" },
    async (lab) => (await send(lab, { http_path: "/b" }, "/a"))?.path,
  ),
  claim(
    "the content type of JSON",
    { mqBridge: null, mqb: "application/json" },
    async (lab) => (await send(lab, {}))?.headers["content-type"] ?? null,
  ),
  claim("${env:…} in a password", { mqBridge: "ends", mqb: "fails", log: "${HOME}" }, async (lab) => {
    const { url } = await httpServer(lab);
    return lab.drain(lab.payloads("a"), { http: { url, basic_auth: ["user", "${env:HOME}"] } });
  }),
  claim("a proxy whose target responds with 404", { mqBridge: 202, mqb: 500 }, async (lab) => {
    const { url } = await httpServer(lab, () => ({ status: 404 }));
    return (await (await listen(lab, { http: { url } }))()).status;
  }),
  claim("a request from a web page to a loopback listener", { mqBridge: 202, mqb: 403 }, async (lab) => {
    return (await (await listen(lab, OUT))({ headers: { origin: "https://example.org" } })).status;
  }),
  claim("a request of 65 MiB", { mqBridge: true, mqb: false }, async (lab) => {
    const post = await listen(lab, {});
    return post({ body: Buffer.alloc(65 << 20) }).then(
      ({ ok }) => ok,
      () => false,
    );
  }),
  claim("mqb.* headers of a client", { mqBridge: "1", mqb: null }, async (lab) => {
    await (await listen(lab, { file: { path: "out" } }))({ headers: { "mqb.x": "1" } });
    await eventually(() => lab.output().length > 0, "the message");
    return lab.envelopes()[0]?.metadata?.["mqb.x"] ?? null;
  }),
  claim("request headers in a response", { mqBridge: "1", mqb: null }, async (lab) => {
    const post = await listen(lab, { response: {} }, [{ delay: { delay_ms: 1 } }]);
    return (await post({ headers: { "x-a": "1" } })).headers.get("x-a");
  }),
  claim("required_delivery with an ipc input", { mqBridge: "ends", mqb: "fails", log: "required_delivery" }, (lab) =>
    lab.drain({ memory: { url: `unix://${lab.dir.file("socket")}` } }, OUT, { required_delivery: "at_least_once" }),
  ),
  claim("a websocket output that gets 401", { mqBridge: "hangs", mqb: "hangs", log: "401" }, async (lab) => {
    const { port } = await httpServer(lab, () => ({ status: 401 }));
    return lab.result(
      lab.start({ input: lab.payloads("a"), output: { websocket: { url: `ws://127.0.0.1:${port}` } } }),
    );
  }),
  claim("a web page that opens a websocket", { mqBridge: 101, mqb: 403 }, async (lab) => {
    const port = await freePort();
    lab.start({ input: { websocket: { url: `127.0.0.1:${port}` } }, output: OUT });
    const handshake = { "sec-websocket-version": "13", "sec-websocket-key": Buffer.alloc(16).toString("base64") };
    const headers = { connection: "Upgrade", upgrade: "websocket", origin: "https://example.org", ...handshake };
    let status: number | undefined;
    const open = () =>
      new Promise<number | undefined>((resolve) => {
        const finish = (response: IncomingMessage) => resolve(response.destroy().statusCode);
        get({ host: "127.0.0.1", port, headers }, finish)
          .on("upgrade", finish)
          .on("error", () => resolve(undefined));
      });
    await eventually(
      async () => {
        status = await open();
        return status !== undefined && status !== 503;
      },
      "the listener",
      30_000,
    );
    return status;
  }),
];
