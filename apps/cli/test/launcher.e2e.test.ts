import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { folderPerTest } from "./support/folder.ts";

const LAUNCHER = fileURLToPath(new URL("../../../mqb", import.meta.url));
const run = promisify(execFile);

const scratch = folderPerTest();

describe("the launcher at the root of a clone", () => {
  it("rebuilds stale packages without writing to stdout, and runs in the caller's directory", async () => {
    writeFileSync(join(scratch.path, "in.txt"), "a\n");
    const args = ["copy", "file:in.txt?format=raw", "-?format=raw", "--drain"];
    expect((await run(LAUNCHER, args, { cwd: scratch.path })).stdout).toBe("a\n");
    expect((await run(process.execPath, [LAUNCHER, ...args], { cwd: scratch.path })).stdout).toBe("a\n");
  });

  it("finds every plugin of the workspace without --plugin", async () => {
    const plugins = join(LAUNCHER, "../plugins");
    const expected = readdirSync(plugins).filter((name) => existsSync(join(plugins, name, "package.json")));
    const { stdout } = await run(LAUNCHER, ["plugins", "list", "--json"], { cwd: scratch.path });
    const found = (JSON.parse(stdout) as { location: string }[]).map(({ location }) => basename(location));
    expect(found.sort()).toEqual(expected.sort());

    scratch.write("in.csv", "id\n1\n");
    const args = ["copy", "file:in.csv?format=csv", "sqlite://a.db?table=t&auto_create_table=true", "--drain"];
    expect((await run(LAUNCHER, args, { cwd: scratch.path })).stdout).toMatch(/^copied 1 row/);
  });

  it("forwards arguments, exit codes and standard streams", async () => {
    const env = { ...process.env, MQB_NO_BUILD: "1", MQB: LAUNCHER };
    const script = `printf 'id,n\\n1,"a,b"\\n' | "$MQB" copy '-?format=csv' '-?format=raw' | "$MQB" copy '-?format=raw' 'file:out file.jsonl?format=raw'`;
    await run("sh", ["-c", script], { cwd: scratch.path, env });
    expect(readFileSync(join(scratch.path, "out file.jsonl"), "utf8")).toBe('{"id":"1","n":"a,b"}\n');
    await expect(run(LAUNCHER, ["--bogus"], { env })).rejects.toMatchObject({ code: 2 });
  });
});
