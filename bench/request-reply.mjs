// node bench/request-reply.mjs [--requests N] [--runs N]: NATS request/reply through a typed handler, against a plain nats.js
// responder and the NATS transport of NestJS. This process is the client, and each responder has its own.
import { fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createRequire } from "node:module";
import { parseArgs } from "node:util";
import { here } from "./paths.mjs";
import { medianBy } from "./process.mjs";

const { connect } = createRequire(here("../plugins/nats/package.json"))("nats");

const TOOLS = ["nats.js", "mqb", "NestJS"];
const url = process.env.MQB_TEST_NATS_URL ?? "nats://127.0.0.1:24222";
const { values: flags } = parseArgs({
  options: { requests: { type: "string", default: "100000" }, runs: { type: "string", default: "3" } },
});

// By default, nats.js captures a stack trace per request, which would make the client the bottleneck.
const client = await connect({ servers: url, noAsyncTraces: true });

/** Sends `count` requests and checks every reply. */
async function sendRequests(tool, subject, count, inFlight) {
  const hasEnvelope = tool === "NestJS";
  let sent = 0;

  async function worker() {
    while (sent < count) {
      sent += 1;
      const order = { id: `order-${sent}`, quantity: 3, cents: 250 };
      const request = hasEnvelope ? { id: order.id, pattern: subject, data: order } : order;
      const reply = await client.request(subject, JSON.stringify(request), { timeout: 30_000 });
      const price = hasEnvelope ? reply.json().response : reply.json();
      if (price?.id !== order.id || price.total !== 750) throw new Error(`${tool} replied ${reply.string()}`);
    }
  }
  await Promise.all(Array.from({ length: inFlight }, worker));
}

async function measure(tool, count, inFlight) {
  const subject = `bench-${randomUUID()}`;
  const responder = fork(here("request-reply-responder.mjs"), [tool, url, subject]);
  const exited = once(responder, "exit");
  const cpuMicroseconds = async () => {
    responder.send("cpu");
    const [{ user, system }] = await once(responder, "message");
    return user + system;
  };

  const [first] = await Promise.race([once(responder, "message"), exited]);
  if (first !== "ready") throw new Error(`the ${tool} responder did not start; run bench/peers/install.sh`);
  await sendRequests(tool, subject, count / 5, inFlight); // warms up the compiler

  const cpuBefore = await cpuMicroseconds();
  const startedAt = performance.now();
  await sendRequests(tool, subject, count, inFlight);
  const rate = count / ((performance.now() - startedAt) / 1000);
  const cpu = ((await cpuMicroseconds()) - cpuBefore) / count;

  responder.disconnect();
  await exited;
  return { rate, cpu };
}

console.log("| In flight | Responder | Requests/s | ÷ nats.js | Responder's CPU per request |");
console.log("| ---: | --- | ---: | ---: | ---: |");
for (const inFlight of [64, 1]) {
  const count = Math.ceil(Number(flags.requests) / (inFlight === 1 ? 10 : 1));

  // The tools take turns, so that changes in load affect them alike.
  const samples = new Map(TOOLS.map((tool) => [tool, []]));
  for (let run = 0; run < Number(flags.runs); run++) {
    for (const [tool, list] of samples) list.push(await measure(tool, count, inFlight));
  }

  const baseline = medianBy("rate", samples.get("nats.js")).rate;
  for (const [tool, list] of samples) {
    const { rate, cpu } = medianBy("rate", list);
    console.log(
      `| ${inFlight} | ${tool} | ${Math.round(rate)} | ${(rate / baseline).toFixed(2)} | ${cpu.toFixed(0)} µs |`,
    );
  }
}
await client.close();
