import { execFile, spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { lines, Workspace } from "./support.ts";

const FIXTURE = fileURLToPath(new URL("./fixtures/route.mjs", import.meta.url));

const stdin = { file: { path: "/dev/stdin", format: "raw" } };
const stdout = { file: { path: "/dev/stdout", format: "raw" } };

function start(route: unknown) {
  const child = spawn(process.execPath, [FIXTURE, JSON.stringify(route)], {
    stdio: ["pipe", "pipe", "pipe"],
  });
  child.stdin.on("error", () => {});
  const summary = text(child.stderr).then((line) => JSON.parse(line) as Record<string, unknown>);
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  return { child, summary, ended };
}

describe("standard input and output", () => {
  it("copy more than a pipe buffer unchanged, and end the route at the end of the input", async () => {
    await using workspace = await Workspace.create();
    const all = lines(0, 400_000);
    const path = await workspace.dir.write("in.txt", all);
    const { child, summary, ended } = start({ input: stdin, output: stdout });
    createReadStream(path).pipe(child.stdin);
    expect(await text(child.stdout)).toBe(all);
    expect(await summary).toMatchObject({ outcome: "completed", delivered: 400_000, code: "MQB_FINISHED" });
    expect(await ended).toBe(0);
  });

  it("deliver a last record without a line break", async () => {
    const { child, summary } = start({ input: stdin, output: stdout });
    child.stdin.end("a\nlast");
    expect(await text(child.stdout)).toBe("a\nlast\n");
    expect(await summary).toMatchObject({ outcome: "completed", delivered: 2 });
  });

  it("end cleanly when the output's reader closes", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("in.txt", lines(0, 400_000));
    const input = { file: { path, format: "raw" } };
    const { child, summary, ended } = start({ exit_on_empty: true, input, output: stdout });
    child.stdout.once("data", () => child.stdout.destroy());
    expect(await summary).toMatchObject({ outcome: "completed", code: "MQB_FILE_PIPE_CLOSED" });
    expect(await ended).toBe(0);
  });

  it("use the current position of redirected files", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", lines(0, 3));
    const route = JSON.stringify({ input: stdin, output: stdout });
    const command = `{ read line; "${process.execPath}" "${FIXTURE}" '${route}' 2>/dev/null; } < "$0/in.txt" > "$0/out.txt"`;
    await promisify(execFile)("sh", ["-c", command, workspace.dir.path]);
    expect(await workspace.dir.read("out.txt")).toBe(lines(1, 3));
  });
});
