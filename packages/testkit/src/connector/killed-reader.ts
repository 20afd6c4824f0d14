import { equal } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { eventually } from "../wait.ts";
import type { ConnectorLab } from "./lab.ts";
import { startProxy, via } from "./proxy.ts";
import type { RouteFromInput } from "./route-lab.ts";
import { ScriptedSink } from "./scripted-sink.ts";

type Options = Pick<RouteFromInput, "sink" | "batch_size">;

/** Runs the route that its parent sends, and reports when a batch is stuck at the sink. */
const STALLED_READER = `
import { once } from "node:events";
import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";

process.once("disconnect", () => process.exit(1));
const [{ pluginUrl, sink, route }] = await once(process, "message");
const { default: plugin } = await import(pluginUrl);

const publisher = new CollectingPublisher();
publisher.stall();
const registry = createRegistry([plugin, fakePlugin({ testkit_sink: { publisher, output: sink } })]);
await createBridge({ registry }).route("test", { ...route, output: { testkit_sink: {} } }).start();

await publisher.sent(1);
process.send("stalled");
`;

/** Starts a route and ends it during its first write, so that the system gets no ack, no nack and no orderly close. */
export function killReaderDuringWrite(lab: ConnectorLab, options: Options): Promise<void> {
  return lab.tested.fixture.server ? cutOffFromServer(lab, options) : killProcess(lab, options);
}

async function cutOffFromServer(lab: ConnectorLab, options: Options): Promise<void> {
  await using proxy = await startProxy(lab);
  const sink = new ScriptedSink(lab);
  sink.stall();
  const route = await sink.start({ ...options, config: via(lab, proxy).input });
  await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);

  await proxy.close();
  await lab.withTimeout(route.stop({ graceMs: 0 }), "the end of the disconnected route");
}

async function killProcess(
  { tested, target, waitTimeoutMs }: ConnectorLab,
  { sink, batch_size }: Options,
): Promise<void> {
  const child = spawn(process.execPath, ["--input-type=module", "--eval", STALLED_READER], {
    // The program's imports are resolved from here.
    cwd: new URL(".", import.meta.url),
    stdio: ["ignore", "ignore", "inherit", "ipc"],
    timeout: waitTimeoutMs,
    killSignal: "SIGKILL",
  });
  const exited = once(child, "exit");
  const route = { input: { [tested.endpoint]: target.input }, batch_size, startup_timeout_ms: waitTimeoutMs };
  child.send({ pluginUrl: tested.fixture.pluginUrl, sink, route });

  const [state] = await Promise.race([once(child, "message"), exited]);
  child.kill("SIGKILL");
  await exited;
  equal(state, "stalled", "the reader's process ended or timed out before it received a message");
}
