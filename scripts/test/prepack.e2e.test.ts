import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";

it("packing fails until every export and source file is compiled", () => {
  const cwd = mkdtempSync(join(tmpdir(), "mqb-prepack-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const directory of ["src", "dist"]) mkdirSync(join(cwd, directory));
  writeFileSync(
    join(cwd, "package.json"),
    JSON.stringify({ name: "p", exports: { ".": { default: "./dist/index.js" } } }),
  );
  writeFileSync(join(cwd, "src/sink.ts"), "");
  const prepack = () => spawnSync(process.execPath, [join(root, "scripts/prepack.mjs")], { cwd, encoding: "utf8" });

  expect(prepack()).toMatchObject({ status: 1, stderr: expect.stringContaining("dist/index.js is missing") });
  writeFileSync(join(cwd, "dist/index.js"), "");
  expect(prepack()).toMatchObject({ status: 1, stderr: expect.stringContaining("sink.js is missing") });
  writeFileSync(join(cwd, "dist/sink.js"), "");
  expect(prepack().status).toBe(0);
});
