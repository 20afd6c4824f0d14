import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const DECLARATIONS = `
import type { Options } from "./options.ts";
interface Result {
    count: number;
}
/** Opens a queue. */
export declare function open(name: string, options: Options): Result;
declare module "node:os" {
    interface CpuInfo {
        busy?: boolean;
    }
}
export {};
`;

const folder = mkdtempSync(join(tmpdir(), "mqb-api-"));

function report(declarations: string, ...args: string[]) {
  writeFileSync(join(folder, "dist/index.d.ts"), declarations);
  return capture(process.execPath, [join(root, "apps/docs/api-report.mjs"), ...args], folder);
}

beforeAll(async () => {
  const manifest = {
    name: "sample",
    version: "1.0.0",
    type: "module",
    exports: { ".": { types: "./dist/index.d.ts" } },
  };
  mkdirSync(join(folder, "dist"));
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(join(folder, "dist/options.d.ts"), "export interface Options { url: string }");

  const { code, output } = await report(DECLARATIONS);
  if (code !== 0) throw new Error(output);
});

afterAll(() => rmSync(folder, { recursive: true }));

it("the API report stays valid after a change of a comment", async () => {
  expect(await report(DECLARATIONS.replace("a queue", "a topic"), "--check")).toEqual({ code: 0, output: "" });
});

it.each([
  ["a signature", "name: string", "name: number"],
  ["a type that is not exported", "count: number", "count: bigint"],
  ["an augmentation", "busy?", "busy"],
])("the API report is out of date after a change of %s", async (_, before, after) => {
  const result = await report(DECLARATIONS.replace(before, after), "--check");

  expect(result).toEqual({ code: 1, output: expect.stringContaining("out of date: index.api.md") });
});
