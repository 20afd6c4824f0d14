import { mkdir, readdir, writeFile } from "node:fs/promises";
import { FakeClock, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import standard from "../../src/index.ts";

const clock = new FakeClock();
const probe = (scheme: string, url: string, baseDir = "/") =>
  standard.stores![scheme]!.commands!.probe!(url, { baseDir, clock });

describe("a probe of a file store", () => {
  it("counts the entries of an existing file", async () => {
    await using dir = await TempDir.create();
    await writeFile(dir.file("s.json"), '{"a": "1", "b": "2"}');
    expect(await probe("file", "file:s.json", dir.path)).toEqual([
      { check: "exists", ok: true, detail: `${dir.file("s.json")} holds 2 entries` },
      { check: "writable", ok: true, detail: `${dir.path} is writable` },
    ]);
  });

  it("passes for a missing file and directories without creating them", async () => {
    await using dir = await TempDir.create();
    const results = await probe("file", "file:deep/er/s.json", dir.path);
    expect(results.map(({ check, ok }) => [check, ok])).toEqual([
      ["exists", true],
      ["writable", true],
    ]);
    expect(await readdir(dir.path)).toEqual([]);
  });

  it.each([
    ["invalid", "not JSON"],
    ["empty", ""],
  ])("rejects a file that is %s, and leaves it as it is", async (_, text) => {
    await using dir = await TempDir.create();
    await writeFile(dir.file("s.json"), text);
    const [exists] = await probe("file", "file:s.json", dir.path);
    expect(exists).toMatchObject({ check: "exists", ok: false, hint: expect.any(String) });
    expect(await dir.read("s.json")).toBe(text);
  });

  it("rejects a directory", async () => {
    await using dir = await TempDir.create();
    await mkdir(dir.file("s.json"));
    expect((await probe("file", "file:s.json", dir.path))[0]).toMatchObject({ check: "exists", ok: false });
  });
});

it("a probe of a memory store passes", async () => {
  expect(await probe("memory", "memory:")).toMatchObject([{ check: "reachable", ok: true }]);
});

describe("a probe of an endpoint without a system", () => {
  it.each([
    ["memory", { topic: "orders" }, "topic orders"],
    ["null", {}, "discarded"],
    ["static", { body: "x" }, "generated locally"],
  ])("passes: %s", async (name, config, detail) => {
    const results = await standard.endpoints![name]!.commands!.probe!(config, {} as never);
    expect(results).toMatchObject([{ check: "reachable", ok: true, detail: expect.stringContaining(detail) }]);
  });
});
