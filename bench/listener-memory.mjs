// node bench/listener-memory.mjs [SCENARIO…]
// Attacks a listener that has default limits, and reports its peak memory and whether it serves a valid message meanwhile.
// Each scenario starts its own process and holds 1,000 idle connections open.
import { spawn } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { request } from "node:http";
import { connect as connectH2 } from "node:http2";
import { createRequire } from "node:module";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import { Codings } from "../packages/codecs/dist/content-encoding.js";
import { CLI, here } from "./paths.mjs";

const WebSocket = createRequire(here("../plugins/websocket/package.json"))("ws");

const MIB = 1024 ** 2;
const LIMIT_MIB = 400;
const IDLE_CONNECTIONS = 1000;
const SECRET = "benchmark";
const HOST = "127.0.0.1";

const text = (mib) => Buffer.alloc(mib * MIB, "abcdefgh");
// Level 1 stays below the ratio limit, so that only the size limits stop it.
const gzip = (bytes, level = 1) => gzipSync(bytes, { level });
const brotli = (bytes) =>
  brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 1, [constants.BROTLI_PARAM_LGWIN]: 24 } });

/** Adds enough incompressible bytes to stay below the ratio limit. */
function padded(mib) {
  const bytes = text(mib);
  for (let i = 0; i < (mib * MIB) / 500; i++) bytes[i] = 33 + Math.floor(Math.random() * 90);
  return bytes;
}

const sign = (body) => ({ "x-hub-signature-256": `sha256=${createHmac("sha256", SECRET).update(body).digest("hex")}` });

/** Resolves with the status, or with the error code if the listener closes the connection first. */
function post(port, body, headers) {
  return new Promise((resolve) => {
    const sent = request({ host: HOST, port, method: "POST", agent: false, headers }, (response) => {
      resolve(response.resume().statusCode);
    });
    sent.on("error", (error) => resolve(error.code)).end(body);
  });
}

function http(count, encoding, createBody, extra = {}) {
  return {
    input: { http: { webhook_signature: { scheme: "github", secret: SECRET } } },
    idle: "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n",
    async prepare() {
      const body = await createBody();
      const headers = { ...sign(body), ...(encoding && { "content-encoding": encoding }), ...extra };
      return (port) => Array.from({ length: count }, () => post(port, body, headers));
    },
    valid: async (port) => (await post(port, "{}", sign("{}"))) === 202,
  };
}

async function sendFrame(port, payload, options) {
  const socket = new WebSocket(`ws://${HOST}:${port}`).on("error", () => {});
  await once(socket, "open");
  socket.send(payload, options);
  socket.ping();
  return await new Promise((resolve) => socket.on("pong", () => resolve("read")).on("close", resolve));
}

function websocket(count, mib, options) {
  return {
    input: { websocket: {} },
    idle: "GET / HTTP/1.1\r\n",
    async prepare() {
      const payload = text(mib);
      // The client offers permessage-deflate, which the listener declines.
      return (port) => Array.from({ length: count }, () => sendFrame(port, payload, options));
    },
    valid: async (port) => (await sendFrame(port, "{}")) === "read",
  };
}

/** A length-prefixed, compressed BridgeMessage with only a payload. */
function grpcFrame(payload) {
  const length = [];
  for (let rest = payload.length; rest > 0; rest >>>= 7) length.push((rest & 127) | (rest > 127 ? 128 : 0));
  const body = gzip(Buffer.concat([Buffer.of(10, ...length), payload]), 9);
  const prefix = Buffer.of(1, 0, 0, 0, 0);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
}

function publish(port, frames) {
  const session = connectH2(`http://${HOST}:${port}`).on("error", () => {});
  const headers = { "content-type": "application/grpc", "grpc-encoding": "gzip", te: "trailers" };
  const call = session.request({ ":method": "POST", ":path": "/mqbridge.Bridge/PublishBatch", ...headers });
  call.on("error", () => {}).resume();
  call.end(frames);
  return new Promise((resolve) => {
    const onFields = (fields) => fields["grpc-status"] && resolve(`status ${fields["grpc-status"]}`);
    call
      .on("response", onFields)
      .on("trailers", onFields)
      .on("close", () => resolve("closed"));
  }).finally(() => session.destroy());
}

const grpc = {
  input: { grpc: { server_mode: true } },
  idle: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
  async prepare() {
    const frames = Buffer.concat(Array(8).fill(grpcFrame(text(3.9))));
    return (port) => Array.from({ length: 30 }, () => publish(port, frames));
  },
  valid: async (port) => (await publish(port, grpcFrame(Buffer.from("{}")))) === "status 0",
};

const SCENARIOS = {
  "double-gzip": http(6, "gzip, gzip", () => gzip(gzip(text(200)))),
  gzip: http(6, "gzip", () => gzip(text(200))),
  "gzip-many": http(100, "gzip", () => gzip(text(200))),
  "gzip-within-limit": http(6, "gzip", () => gzip(text(60))),
  zstd: http(6, "zstd", () => new Codings().encode(padded(200), "zstd")),
  "zstd-within-limit": http(6, "zstd", () => new Codings().encode(padded(60), "zstd")),
  brotli: http(100, "br", () => brotli(text(200))),
  plain: http(6, undefined, () => text(200)),
  "plain-within-limit": http(6, undefined, () => text(60)),
  chunked: http(6, undefined, () => text(200), { "transfer-encoding": "chunked" }),
  "websocket-complete": websocket(6, 60),
  "websocket-unfinished": websocket(12, 60, { fin: false }),
  "grpc-gzip": grpc,
};

async function freePort() {
  const server = createServer().listen(0, HOST);
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

async function open(port) {
  const socket = connect(port, HOST);
  await once(socket, "connect");
  return socket.on("error", () => {});
}

async function run(name, { input, idle, prepare, valid }, folder) {
  const attack = await prepare();
  const port = await freePort();
  const [[type, options]] = Object.entries(input);
  const output = { file: { path: join(folder, `${name}.out`), format: "raw" } };
  const config = join(folder, "mqb.json");
  const routes = { bench: { input: { [type]: { url: `${HOST}:${port}`, ...options } }, output } };
  fs.writeFileSync(config, JSON.stringify({ routes }));
  const env = { ...process.env, MQB_PLUGIN_DIR: here("../plugins") };
  const child = spawn(process.execPath, [CLI, "run", "-c", config], { env, stdio: "ignore" });
  const sockets = [];
  try {
    while (sockets.length < IDLE_CONNECTIONS) {
      if (child.exitCode !== null) throw new Error(`mqb exited with ${child.exitCode}`);
      const socket = await open(port).catch(() => sleep(100));
      socket?.write(idle);
      if (socket) sockets.push(socket);
    }
    const attacks = attack(port);
    await Promise.race(attacks);
    const sentAt = performance.now();
    const during = await valid(port);
    const latencyMs = performance.now() - sentAt;
    const results = await Promise.all(attacks);
    const served = during && (await valid(port));
    const peakMib = Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${child.pid}/status`, "utf8"))[1]) / 1024;
    const counts = [...new Set(results)].map((one) => `${results.filter((other) => other === one).length} × ${one}`);
    const verdict = served ? `served in ${latencyMs.toFixed(0)} ms` : "NOT SERVED";
    console.log(`${name}: peak RSS ${peakMib.toFixed(0)} MiB; valid message ${verdict}; attacks: ${counts.join(", ")}`);
    return served && peakMib < LIMIT_MIB;
  } finally {
    for (const socket of sockets) socket.destroy();
    child.kill("SIGKILL");
    fs.rmSync(output.file.path, { force: true });
  }
}

const folder = fs.mkdtempSync(join(tmpdir(), "mqb-listener-memory-"));
try {
  const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SCENARIOS);
  for (const name of names) {
    if (!(await run(name, SCENARIOS[name], folder))) process.exitCode = 1;
  }
} finally {
  fs.rmSync(folder, { recursive: true });
}
