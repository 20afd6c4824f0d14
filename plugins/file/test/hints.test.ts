import { describe, expect, it } from "vitest";
import { Workspace } from "./support.ts";

describe("a file that cannot be read", () => {
  it.each([
    ["csv", "set csv.encoding=utf-16le on the source"],
    ["raw", "save the file as UTF-8"],
  ] as const)("says that it is UTF-16, with format: %s", async (format, hint) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", Buffer.from("\ufeffab\n", "utf16le"));
    await expect(workspace.source({ path: "in.txt", format })).rejects.toMatchObject({
      code: "MQB_FORMATS_UTF16",
      hint,
    });
  });

  it("is named once, with a hint", async () => {
    await using workspace = await Workspace.create();
    const error = await workspace.source({ path: "nope.txt", format: "raw" }).catch((reason: unknown) => reason);
    const { message, hint } = error as { message: string; hint?: string };
    expect(message).toBe(`${workspace.dir.file("nope.txt")} cannot be read: ENOENT: no such file or directory`);
    expect(hint).toMatch(/check the path; a relative path starts at the working directory/);
  });
});

describe("the status of a source", () => {
  it("reports the acknowledged bytes as progress", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", "a\nbc\n");
    const source = await workspace.source({ path: "in.txt", format: "raw" });
    const { commit } = await source.consumer.receive(1, new AbortController().signal);
    expect(source.consumer.status!().progress).toEqual({ position: 0, total: 5 });
    await commit(undefined);
    expect(source.consumer.status!().progress).toEqual({ position: 2, total: 5 });
  });
});

describe("a csv block with another format", () => {
  it("has no effect, also when it is wrong", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", "a\n");
    const source = await workspace.source({ path: "in.txt", format: "raw", csv: { separator: ";;" } });
    expect(await source.take()).toEqual(["a"]);
  });
});
