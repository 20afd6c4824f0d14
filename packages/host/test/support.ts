import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createRedactor } from "@mqb/config";
import { silentLogger, systemClock } from "@mqb/core/plugin";
import { ProtectedPaths } from "../src/configuration/protected-paths.ts";
import type { HostContext, Installation } from "../src/context.ts";

/** The plugins among this package's development dependencies are the built-in ones. */
export const installation: Installation = {
  version: "1.2.3",
  folder: fileURLToPath(new URL("..", import.meta.url)),
  importPlugin: (name) => import(name),
};

export function testContext(overrides: Partial<HostContext> = {}): HostContext {
  return {
    installation,
    cwd: "/",
    environment: {},
    source: {},
    plugins: [],
    clock: systemClock,
    redactor: createRedactor(),
    protectedPaths: new ProtectedPaths(false),
    createLogger: () => silentLogger,
    bridgeOptions: { clock: systemClock, baseDir: "/" },
    ...overrides,
  };
}

export function scratchFolder(): { readonly path: string; remove(): void } {
  const path = realpathSync(mkdtempSync(join(tmpdir(), "mqb-host-")));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}
