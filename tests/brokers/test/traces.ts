import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { uris } from "@mqb/config";
import { createBridge, createRegistry } from "@mqb/core";
import dirSpool from "@mqb/dir-spool";
import otel from "@mqb/otel";
import sled from "@mqb/sled";
import standard from "@mqb/standard";
import { recordingLogger } from "@mqb/testkit";
import { context, trace } from "@opentelemetry/api";
import { onTestFinished } from "vitest";
import { PLUGINS } from "./routes.ts";

const registry = createRegistry([...PLUGINS, dirSpool, otel, sled, standard, uris]);

/** A bridge in a temporary directory. The globals of OpenTelemetry are reset after the test. */
export async function tracedBridge() {
  const baseDir = await mkdtemp(join(tmpdir(), "mqb-traces-"));
  const bridge = createBridge({ registry, baseDir, log: recordingLogger() });
  onTestFinished(async () => {
    await bridge.stop({ graceMs: 0 });
    trace.disable();
    context.disable();
    await rm(baseDir, { recursive: true, force: true });
  });
  return { bridge, baseDir };
}
