import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, it } from "vitest";
import { MQC } from "./double.ts";

const MODULES = fileURLToPath(new URL("../../../node_modules/", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "mqb-ibmmq-"));

// Without scripts, the package neither builds anything nor downloads the C client.
beforeAll(() => {
  execFileSync("npm", ["install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", "ibmmq@2.1.9"]);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it("the declarations of ibmmq satisfy the interface that the connector uses", () => {
  copyFileSync(new URL("../src/mqi.ts", import.meta.url), join(folder, "mqi.ts"));
  const check = 'import * as ibmmq from "ibmmq"; import type { Mqi } from "./mqi"; export const client: Mqi = ibmmq;';
  writeFileSync(join(folder, "check.ts"), check);
  const types = { types: ["node"], typeRoots: [join(MODULES, "@types")] };
  const compilerOptions = { strict: true, noEmit: true, skipLibCheck: true, module: "preserve", ...types };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["check.ts"] }));
  const result = spawnSync(join(MODULES, ".bin", "tsc"), ["-p", folder], { encoding: "utf8" });
  expect(result).toMatchObject({ stdout: "", status: 0 });
});

it("the constants of the test double have the real values", () => {
  expect(createRequire(join(folder, "check.js"))("ibmmq/lib/mqidefs.js")).toMatchObject(MQC);
});
