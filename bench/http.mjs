// node bench/http.mjs [--runs N] [--requests N] [--only TOOL,…] [--profile]
// Measures an HTTP listener that appends each request to a file and responds after the write.
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { MQ_BRIDGE, MQB, PYTHON } from "./paths.mjs";
import { medianBy, percentile, routeCommand, start } from "./process.mjs";
import { printProfile, profile } from "./profile.mjs";

const HOST = "127.0.0.1";
const PORT = 28552;
const REQUESTS = 60_000;
const CONNECTIONS = 50;
const BODY_BYTES = 199;
const HEAD = `POST / HTTP/1.1\r\nhost: ${HOST}:${PORT}\r\ncontent-type: application/json\r\ncontent-length: ${BODY_BYTES}\r\n\r\n`;
const NEWLINE = Buffer.from("\n");

const bodyOf = (id) => `${`{"id":${id},"note":"`.padEnd(BODY_BYTES - 2, "x")}"}`;

/** Returns the command line of each tool, given the file to write. */
const TOOLS = {
  mqb: (path) => listenerCommand(MQB, path),
  "plain loop": (path) => [process.execPath, import.meta.filename, "--loop", path],
  "mq-bridge": (path) => listenerCommand(MQ_BRIDGE, path),
};
const installed = Object.keys(TOOLS).filter((tool) => tool !== "mq-bridge" || fs.existsSync(PYTHON));

/**
 * Returns the run with the median wall time for each tool. `wall` and `cpu` are in seconds and exclude startup, `rss` is in
 * bytes, and the response times `p50` and `p99` are in milliseconds.
 */
export async function measureHttp({ runs, requests = REQUESTS, tools = installed }) {
  const samples = new Map(tools.map((tool) => [tool, []]));
  for (let run = 0; run < runs; run++) {
    for (const [tool, list] of samples) list.push({ tool, ...(await measureOnce(TOOLS[tool], requests)) });
  }
  return { requests, connections: CONNECTIONS, tools: [...samples.values()].map((list) => medianBy("wall", list)) };
}

function listenerCommand(bridge, path) {
  const route = { input: { http: { url: `${HOST}:${PORT}` } }, output: { file: { path, format: "raw" } } };
  return routeCommand(bridge, `${path}.yaml`, "listener", route);
}

async function measureOnce(commandOf, requests, signal = "SIGKILL") {
  const folder = fs.mkdtempSync(join(tmpdir(), "mqb-bench-"));
  const path = join(folder, "out.jsonl");
  const server = start(commandOf(path));
  try {
    await untilListening(server);
    const before = server.usage();
    const times = await sendRequests(requests);
    const after = server.usage();
    const lines = new Set(fs.readFileSync(path, "latin1").split("\n"));
    for (let id = 0; id < requests; id++) if (!lines.has(bodyOf(id))) throw new Error(`request ${id} was not written`);
    const [p50, p99] = [0.5, 0.99].map((fraction) => percentile(fraction, times));
    return { wall: after.wall - before.wall, cpu: after.cpu - before.cpu, rss: after.rss, p50, p99 };
  } finally {
    await server.kill(signal);
    fs.rmSync(folder, { recursive: true });
  }
}

async function untilListening(server) {
  for (;;) {
    server.assertRunning();
    const probe = fetch(`http://${HOST}:${PORT}/`, { method: "POST", body: "{}" });
    if ((await probe.catch(() => undefined))?.ok) return;
    await sleep(50);
  }
}

/**
 * Keeps one request in flight on each connection, and returns the response times. It uses plain sockets, because an HTTP client
 * would take as much CPU time as the server.
 */
async function sendRequests(requests) {
  const times = [];
  let next = 0;
  async function runConnection() {
    let response = "";
    let sentAt;
    function send() {
      if (next === requests) return socket.destroy();
      sentAt = performance.now();
      socket.write(HEAD + bodyOf(next++), "latin1");
    }
    function receive(length, buffer) {
      response += buffer.toString("latin1", 0, length);
      const head = /^HTTP\/1\.1 (\d+).*?content-length: (\d+).*?\r\n\r\n/is.exec(response);
      if (!head || response.length < head[0].length + Number(head[2])) return;
      if (Number(head[1]) >= 300) return socket.destroy(new Error(response));
      times.push(performance.now() - sentAt);
      response = "";
      send();
    }
    const onread = { buffer: Buffer.alloc(4096), callback: receive };
    const socket = connect({ host: HOST, port: PORT, noDelay: true, onread }, send);
    await once(socket, "close");
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, runConnection));
  if (times.length < requests) throw new Error(`${requests - times.length} requests got no response`);
  return times;
}

/** Appends the requests of one event loop iteration with one write, and then responds to them. */
function runLoop(path) {
  const file = fs.openSync(path, "a");
  const lines = [];
  const responses = [];
  function flush() {
    fs.writeSync(file, Buffer.concat(lines.splice(0)));
    for (const response of responses.splice(0)) response.writeHead(202, { "content-length": 2 }).end("OK");
  }
  createServer((request, response) => {
    const chunks = [];
    request.on("data", (chunk) => chunks.push(chunk));
    request.on("end", () => {
      lines.push(...chunks, NEWLINE);
      if (responses.push(response) === 1) setImmediate(flush);
    });
  }).listen(PORT, HOST);
}

if (process.argv[1] === import.meta.filename) {
  const { values: flags } = parseArgs({
    options: {
      runs: { type: "string", default: "3" },
      requests: { type: "string", default: `${REQUESTS}` },
      only: { type: "string" },
      profile: { type: "boolean" },
      // Internal: runs the plain loop in a child process.
      loop: { type: "string" },
    },
  });
  const requests = Number(flags.requests);
  if (flags.loop) runLoop(flags.loop);
  else if (flags.profile) {
    printProfile(await profile((mqb) => measureOnce((path) => listenerCommand(mqb, path), requests, "SIGTERM")));
  } else {
    const { tools } = await measureHttp({ runs: Number(flags.runs), requests, tools: flags.only?.split(",") });
    console.log(`${requests} requests on ${CONNECTIONS} connections, median of ${flags.runs}`);
    console.table(
      tools.map(({ tool, wall, cpu, rss, p50, p99 }) => ({
        tool,
        "requests/s": Math.round(requests / wall),
        "CPU s": Number(cpu.toFixed(2)),
        MiB: Math.round(rss / 2 ** 20),
        "p50 ms": Number(p50.toFixed(1)),
        "p99 ms": Number(p99.toFixed(1)),
      })),
    );
  }
}
