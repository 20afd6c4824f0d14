// What differs between operating systems. CI also runs this file on Windows, so it uses no shell and no signals.
import { readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { runCli, startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const CSV = "item\r\ntea\r\n";
const ROW = '{"item":"tea"}\n';

const folder = folderPerTest();
const pathOf = (name: string) => join(folder.path, name);

beforeEach(() => void folder.write("my orders.csv", CSV));

async function mqb(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli(args, { cwd: folder.path, stdin: CSV });
  expect(code, stderr).toBe(0);
  return stdout;
}

it.each([
  ["standard input", () => "-?format=csv"],
  ["an absolute path", () => pathOf("my orders.csv")],
  ["a file URL", () => `${pathToFileURL(pathOf("my orders.csv")).href}?format=csv`],
  ["a pattern", () => `.${sep}*.csv`],
])("copies %s to standard output", async (_case, source) => {
  expect(await mqb("copy", source(), "-", "--drain")).toBe(ROW);
});

it("copies a pattern in a file URI once", async () => {
  expect(await mqb("copy", "file:*.csv?format=csv", "-")).toBe(ROW);
});

it.each(["out.jsonl", "out.json", "out.parquet", `out${sep}`])("writes and syncs %s", async (name) => {
  const format = name.endsWith(sep) ? "&extension=jsonl" : "";
  await mqb("copy", "my orders.csv", `${pathOf(name)}?fsync=batch${format}`);
  expect(await mqb("copy", name, "-")).toBe(ROW);
});

it("replaces a CSV file that it has open, to add a column", async () => {
  folder.write("in.jsonl", '{"a":1}\n{"a":2,"b":3}\n');
  await mqb("copy", "in.jsonl", "out.csv", "--batch-size", "1");
  expect(readFileSync(pathOf("out.csv"), "utf8")).toBe("a,b\n1,\n2,3\n");
});

it("resumes a route whose configuration has CRLF line endings", async () => {
  folder.write("mqb.yaml", "routes:\r\n  orders:\r\n    from: my orders.csv\r\n    to: out.jsonl\r\n");
  await mqb("run", "--drain", "--no-metrics");
  await mqb("run", "--drain", "--no-metrics");
  expect(readFileSync(pathOf("out.jsonl"), "utf8")).toBe(ROW);
});

it.runIf(process.platform === "linux")("masks secrets in the process list", async () => {
  const key = Buffer.alloc(32, "secret").toString("base64");
  const running = startCli(["copy", "-", `-|encryption?key=${key}`], { cwd: folder.path, stdin: ROW, keepStdin: true });
  onTestFinished(async () => {
    running.child.kill("SIGKILL");
    await running.done;
  });
  await running.stdout(/./s);

  const shown = readFileSync(`/proc/${running.child.pid}/cmdline`, "utf8");
  expect(shown.replaceAll("\0", "")).toBe("mqb copy - -|encryption?key=***");
});
