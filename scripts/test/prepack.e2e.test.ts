import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";

it("packing fails outside the packing scripts, and until every export is bundled and has its declarations", () => {
  const cwd = mkdtempSync(join(tmpdir(), "mqb-prepack-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, "dist"));
  writeFileSync(
    join(cwd, "package.json"),
    JSON.stringify({ name: "p", exports: { ".": { default: "./dist/index.js", types: "./dist/index.d.ts" } } }),
  );
  const prepack = (MQB_ALLOW_PACK = "1") =>
    spawnSync(process.execPath, [join(root, "scripts/prepack.mjs")], {
      cwd,
      env: { MQB_ALLOW_PACK },
      encoding: "utf8",
    });

  expect(prepack()).toMatchObject({ status: 1, stderr: expect.stringContaining("dist/index.js is missing") });
  writeFileSync(join(cwd, "dist/index.js"), "");
  expect(prepack()).toMatchObject({ status: 1, stderr: expect.stringContaining("index.d.ts is missing") });
  writeFileSync(join(cwd, "dist/index.d.ts"), "");
  expect(prepack().status).toBe(0);
  expect(prepack("")).toMatchObject({ status: 1, stderr: expect.stringContaining("npm run pack -- DIRECTORY p") });
});
