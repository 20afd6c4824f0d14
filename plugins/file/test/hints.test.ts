import { describe, expect, it } from "vitest";
import { Workspace } from "./support.ts";

describe("a CSV with the wrong separator", () => {
  it.each([
    ["a;b\n1;2\n", 'set csv.separator to ";" or "auto"'],
    ["a\tb\n1\t2\n", 'set csv.separator to "tab" or "auto"'],
  ])("is warned about: %j", async (text, hint) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.csv", text);
    const context = workspace.context({ drain: {} });
    const source = await workspace.source({ path: "in.csv", format: "csv" }, context);
    await source.take();
    const warnings = context.log.at("warn");
    expect(warnings).toEqual([expect.stringContaining(hint)]);
  });

  it.each([
    ["a\n1\n", {}],
    ["a,b;c\n1,2\n", {}],
    ["a;b\n1;2\n", { separator: ";" }],
    ["a;b\n1;2\n", { separator: "auto" }],
  ])("causes no warning if the separator matches: %j with %j", async (text, csv) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.csv", text);
    const context = workspace.context({ drain: {} });
    const source = await workspace.source({ path: "in.csv", format: "csv", csv }, context);
    await source.take();
    expect(context.log.at("warn")).toEqual([]);
  });
});

describe("a file that cannot be read", () => {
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
