// node bench/http.mjs [--requests N]: an HTTP listener that appends each request to a file and responds after the write.
// See compare.mjs for the other options.
import * as fs from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { post, untilListening } from "./http-clients.mjs";
import { MQ_BRIDGE, scratchFolder } from "./paths.mjs";
import { percentile, routeCommand, start } from "./process.mjs";

const HOST = "127.0.0.1";
const PORT = 28552;
const REQUESTS = 100_000;
const CONNECTIONS = 50;
const BODY_BYTES = 199;
const NEWLINE = Buffer.from("\n");

const bodyOf = (id) => `${`{"id":${id},"note":"`.padEnd(BODY_BYTES - 2, "x")}"}`;

const flags = parseFlags({
  requests: { type: "string", default: `${REQUESTS}` },
  // Internal: runs the plain loop in a child process.
  loop: { type: "string" },
});
if (flags.loop) runLoop(flags.loop);
else await main(Number(flags.requests));

async function main(count) {
  const path = join(scratchFolder(), "out.jsonl");
  const tools = {
    mqb: (mqb) => measureOnce(listenerCommand(mqb, path, { fsync: "off" }), path, count),
    "plain loop": () => measureOnce([process.execPath, import.meta.filename, "--loop", path], path, count),
    "mq-bridge": () => measureOnce(listenerCommand(MQ_BRIDGE, path), path, count),
  };
  const title = `HTTP, ${CONNECTIONS} connections`;
  const target = { tool: "mq-bridge", ratio: 0.9 };
  const synced = { mqb: (mqb) => measureOnce(listenerCommand(mqb, path), path, count) };
  const comparisons = [
    await compare({ title: `${title}, no sync`, count, target, tools }, flags),
    await compare({ title: `${title}, shared syncs`, count, tools: synced }, flags),
  ];
  print(comparisons, flags);
}

function listenerCommand(bridge, path, options = {}) {
  const route = { input: { http: { url: `${HOST}:${PORT}` } }, output: { file: { path, format: "raw", ...options } } };
  return routeCommand(bridge, `${path}.yaml`, "listener", route);
}

async function measureOnce(argv, path, requests) {
  const server = start(argv);
  try {
    await untilListening(server, { host: HOST, port: PORT });
    const bodies = Array.from({ length: requests }, (_, id) => bodyOf(id));
    const lists = [...Map.groupBy(bodies, (_, id) => id % CONNECTIONS).values()];
    const before = server.usage();
    const times = await post({ host: HOST, port: PORT }, lists);
    const after = server.usage();
    const lines = new Set(fs.readFileSync(path, "latin1").split("\n"));
    for (let id = 0; id < requests; id++) if (!lines.has(bodyOf(id))) throw new Error(`request ${id} was not written`);
    const [p50, p99] = [0.5, 0.99].map((fraction) => percentile(fraction, times));
    return { wall: after.wall - before.wall, cpu: after.cpu - before.cpu, rss: after.rss, p50, p99 };
  } finally {
    await server.stop();
    fs.rmSync(path, { force: true });
  }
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
