import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBridge } from "@mqb/bridge";
import dirSpool from "@mqb/dir-spool";
import otel from "@mqb/otel";
import sled from "@mqb/sled";
import { recordingLogger } from "@mqb/testkit";
import { context, trace } from "@opentelemetry/api";
import { onTestFinished } from "vitest";
import { PLUGINS } from "./routes.ts";

const plugins = [...PLUGINS, dirSpool, otel, sled];

/** A bridge in a temporary directory. The globals of OpenTelemetry are reset after the test. */
export async function tracedBridge() {
  const baseDir = await mkdtemp(join(tmpdir(), "mqb-traces-"));
  const bridge = createBridge({ plugins, baseDir, log: recordingLogger() });
  onTestFinished(async () => {
    await bridge.stop({ graceMs: 0 });
    trace.disable();
    context.disable();
    await rm(baseDir, { recursive: true, force: true });
  });
  return { bridge, baseDir };
}
