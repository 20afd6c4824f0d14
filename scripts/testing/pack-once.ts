import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { runQuietly } from "../bootstrap.mjs";

/** The test files that call scripts/install-packed.mjs. */
const PACKAGING_TESTS = [
  "/duckdb-driver.e2e.test.ts",
  "/third-party-plugin.e2e.test.ts",
  "/order-service.integration.test.ts",
  "/shipping.integration.test.ts",
];

/** Vitest global setup: if the run has a packaging test, packs all packages into a folder that `MQB_TEST_TARBALLS` names. */
export default function setup({ vitest }: TestProject): (() => void) | undefined {
  const isNeeded = vitest.state.getPaths().some((path) => PACKAGING_TESTS.some((name) => path.endsWith(name)));
  if (!isNeeded) return undefined;

  const folder = mkdtempSync(join(tmpdir(), "mqb-tarballs-"));
  runQuietly(process.execPath, ["scripts/pack.mjs", folder, "@mqb/all", "@mqb/bridge"], process.env);
  process.env["MQB_TEST_TARBALLS"] = folder;

  return () => rmSync(folder, { recursive: true });
}
