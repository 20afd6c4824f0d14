import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCommand } from "./support/command.ts";
import { folderPerTest } from "./support/folder.ts";

const scratch = folderPerTest();

const file = (name: string): string => join(scratch.path, name);
const copy = (...args: string[]) => runCommand(["copy", ...args], { cwd: scratch.path });

describe("the messages of a copy", () => {
  it("report a missing file once, with a hint", async () => {
    const { code, stdout, stderr } = await copy("nope.jsonl", "null:", "--drain");
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toBe(
      `error[MQB_FILE_NOT_READABLE]: copy failed after 0 rows: ${file("nope.jsonl")} cannot be read: ENOENT: no such file or directory\n` +
        "  hint: check the path; a relative path starts at the working directory\n",
    );
  });

  it.runIf(process.platform === "linux")("report a failure once", async () => {
    writeFileSync(file("in.txt"), "a\n");
    const { code, stderr } = await copy("file:in.txt?format=raw", "file:///dev/full?format=raw", "--drain");
    expect(code).toBe(1);
    expect(stderr).not.toMatch(/^error: /m);
    expect(stderr.match(/^error.*ENOSPC/gm)).toHaveLength(1);
  });

  it("use the singular for one row", async () => {
    writeFileSync(file("in.txt"), "a\n");
    const { stdout } = await copy("file:in.txt?format=raw", "null:", "--drain");
    expect(stdout).toMatch(/^copied 1 row in /);
  });

  it("name a different CSV separator, which auto detects", async () => {
    writeFileSync(file("in.csv"), "a;b\n1;2\n");
    const invalid = await copy("file:in.csv?format=csv", "-?format=raw", "--drain");
    expect(invalid).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("csv.separator=semicolon") });
    const right = await copy("in.csv?format=csv", "-?format=raw", "--drain");
    expect(right).toMatchObject({
      code: 0,
      stdout: '{"a":"1","b":"2"}\n',
      stderr: expect.stringMatching(/^in\.csv: the separator is semicolon\ncopied 1 row/),
    });
  });

  it("report an unwritable dead-letter file at startup", async () => {
    writeFileSync(file("in.txt"), "a\n");
    expect(await copy("file:in.txt?format=raw", "null:|dlq?endpoint=file:dead.jsonl", "--drain")).toMatchObject({
      code: 0,
    });
    expect(readFileSync(file("dead.jsonl"), "utf8")).toBe("");
    const invalid = await copy("file:in.txt?format=raw", "file:out.txt|dlq?endpoint=file:in.txt/dead.jsonl", "--drain");
    expect(invalid.code).toBe(1);
    expect(existsSync(file("out.txt")) ? readFileSync(file("out.txt"), "utf8") : "").toBe("");
  });

  it("never contain part of a password from an invalid URI", async () => {
    const uris = [
      "kafka://u:s3cr&tZZ@h/t",
      "nosuch://u:s3cr|tZZ@h",
      "file://u:s3cr?tZZ=1@h/x",
      "static://u:s3crtZZ@x?body=a",
    ];
    for (const uri of uris) {
      const { code, stdout, stderr } = await copy(uri, "null:", "-v");
      expect(code, uri).toBe(uri.startsWith("kafka") ? 3 : 1);
      expect(stdout + stderr, uri).not.toMatch(/tZZ|s3cr/);
    }
  });
});
