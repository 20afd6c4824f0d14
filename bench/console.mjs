// The throughput cost of an open console: one saturated route, alternately without a viewer and with the requests of a
// console that shows its live messages. The browser itself is excluded, because it normally runs on another machine.
// Usage: pnpm build; node bench/console.mjs [SECONDS_PER_RUN] [ROUNDS]
// Exits with 1 if the median cost is 5 % or more.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const CLI = fileURLToPath(new URL("../apps/cli/dist/mqb.cjs", import.meta.url));
const SECONDS = Number(process.argv[2] ?? 5);
const ROUNDS = Number(process.argv[3] ?? 7);
const body = `{"id":\${gen:counter},"amount":\${gen:random(1,100)},"padding":"${"x".repeat(150)}"}`;
const input = { static: body, middlewares: [{ filter: "amount > 10" }] };
const config = JSON.stringify({ ui_addr: "127.0.0.1:0", routes: { bench: { input, output: null } } });

const rates = { closed: [], open: [] };
for (let round = 0; round < ROUNDS; round++) {
  const order = round % 2 === 0 ? ["closed", "open"] : ["open", "closed"];
  for (const state of order) rates[state].push(await measure(state === "open"));
}
const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
const cost = 100 * (1 - median(rates.open.map((rate, round) => rate / rates.closed[round])));
console.log("| console | median messages/s | min | max |\n| --- | --- | --- | --- |");
for (const [state, values] of Object.entries(rates))
  console.log(
    `| ${state} | ${[median(values), Math.min(...values), Math.max(...values)].map(Math.round).join(" | ")} |`,
  );
console.log(`\nAn open console costs ${cost.toFixed(1)} % of the throughput.`);
if (cost >= 5) process.exitCode = 1;

async function measure(open) {
  const child = spawn(process.execPath, [CLI, "run", "--config-str", config, "--no-metrics"], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const exited = once(child, "exit");
  const controller = new AbortController();
  try {
    const api = `${await consoleUrl(child)}/api/v1`;
    const viewer = open ? view(api, controller.signal) : undefined;
    const received = async () => (await call(api, "route_status", { name: "bench" })).messages.received;
    await sleep(1000);
    const [before, began] = [await received(), performance.now()];
    await Promise.race([sleep(SECONDS * 1000), viewer ?? exited]);
    return ((await received()) - before) / ((performance.now() - began) / 1000);
  } finally {
    controller.abort();
    child.kill();
    await exited;
  }
}

async function consoleUrl(child) {
  let log = "";
  for await (const line of createInterface(child.stderr)) {
    log += `${line}\n`;
    if (line.includes("Started 1 of 1")) return /console at (\S+)/.exec(log)[1];
  }
  throw new Error(`mqb did not start:\n${log}`);
}

async function view(api, signal) {
  const events = async () => (await fetch(`${api}/events`, { signal })).body.pipeTo(new WritableStream());
  const tap = async () => {
    for (let after; !signal.aborted; await sleep(500))
      after = (await call(api, "route_tap", { name: "bench", after, wait_ms: 5000 }, signal)).cursor;
  };
  await Promise.all([events(), tap()]).catch((error) => {
    if (!signal.aborted) throw error;
  });
}

async function call(api, operation, input, signal) {
  const headers = { "content-type": "application/json" };
  const response = await fetch(`${api}/${operation}`, { method: "POST", headers, body: JSON.stringify(input), signal });
  if (!response.ok) throw new Error(`${operation}: ${await response.text()}`);
  return await response.json();
}
