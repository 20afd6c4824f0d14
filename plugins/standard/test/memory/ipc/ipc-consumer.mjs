// Run as a process of its own: a route from a socket into a file. Prints `ready` when it listens.
// Its timers fire only after SIGUSR2, so that a stall ends neither a drain nor the grace period of a connection.
import { appendFileSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { systemClock } from "@mqb/core/plugin";
import standard from "@mqb/standard";

const [url, out, mode] = process.argv.slice(2);
const print = (message) => void process.stderr.write(`${message}\n`);
const log = { debug: () => {}, info: () => {}, warn: print, error: print };
let isHeld = true;
process.on("SIGUSR2", () => (isHeld = false));
const clock = {
  now: () => systemClock.now(),
  monotonic: () => systemClock.monotonic(),
  timer(ms, fn) {
    const arm = () => systemClock.timer(ms, () => (isHeld ? (cancel = arm()) : fn()));
    let cancel = arm();
    return () => cancel();
  },
};
const bridge = createBridge({ registry: createRegistry([standard]), drainIdleMs: 500, clock, log });
const route = bridge.route("in", {
  input: { memory: { url } },
  output: null,
  exit_on_empty: mode === "drain",
  handler: (message) => appendFileSync(out, `${message.text()}\n`),
});
await route.start();
process.on("SIGTERM", () => void route.stop());
process.stdout.write("ready\n");
const { outcome, accounting } = await route.done;
process.stdout.write(`${outcome} ${accounting.delivered}\n`);
