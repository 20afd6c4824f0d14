import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const readme = readFileSync(join(root, "README.md"), "utf8");
const commands = [...readme.matchAll(/^```sh\n(.*?)^```/gms)]
  .flatMap(([, block]) => block!.trim().split("\n"))
  .filter((line) => !line.startsWith("npm test"));

it("every command of the README works in the order given", async () => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-readme-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ["mqb", "examples"]) symlinkSync(join(root, name), join(folder, name));

  let printed = "";
  for (const command of commands) {
    // Tests run in parallel, so they cannot share the default metrics port.
    const env = { ...process.env, MQB__METRICS_ADDR: "127.0.0.1:0" };
    const { code, output } = await capture("sh", ["-c", command], folder, env);
    expect({ command, code, output }).toEqual({ command, code: 0, output: expect.any(String) });
    printed += output;
  }

  const lines = (name: string) => readFileSync(join(folder, name), "utf8").trimEnd().split("\n");
  expect(lines("orders.jsonl")).toHaveLength(4);
  expect(lines("orders.jsonl")[0]).toBe('{"id":"1","customer":"Ada","note":"two boxes, no wrapping","total":"19.90"}');
  expect(lines("typed.jsonl").map((line) => JSON.parse(line))).toMatchObject([
    { id: 1, total: 19.9 },
    { id: 2, total: 7 },
  ]);
  expect(lines("rejected.jsonl").map((line) => JSON.parse(line).payload)).toEqual([
    expect.stringContaining('"total":"unknown"'),
  ]);
  expect(printed).toContain('{"n":4}\n');
  expect(printed).toContain("Thank you, Grace!\n");
});

it("the commands of the getting started guide work", async () => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-readme-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const guide = readFileSync(join(root, "docs/start/getting-started.md"), "utf8");
  const blocks = [...guide.matchAll(/^```sh\n(?!npm install)(.*?)^```/gms)].map(([, block]) => block);
  const env = { ...process.env, PATH: `${root}:${process.env["PATH"]}`, MQB__METRICS_ADDR: "127.0.0.1:0" };

  const { code, output } = await capture("sh", ["-ec", blocks.join("")], folder, env);

  expect({ code, output }).toEqual({ code: 0, output: expect.stringContaining('"customer":"Grace"') });
  expect(readFileSync(join(folder, "large.jsonl"), "utf8")).toBe('{"id":"2","customer":"Grace","amount":"250.00"}\n');
});
