import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { Message } from "@mqb/core/plugin";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Workspace } from "./support.ts";

const spies: ReturnType<typeof vi.spyOn>[] = [];
beforeEach(() => {
  spies.push(vi.spyOn(fs, "write"), vi.spyOn(fs, "writev"), vi.spyOn(fs, "writevSync"));
  syncBuiltinESMExports();
});
afterEach(() => {
  for (const spy of spies.splice(0)) spy.mockRestore();
  syncBuiltinESMExports();
});

it.each(["normal", "raw", "csv"] as const)(
  "a batch in %s is one write, so that appenders do not interleave",
  async (format) => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink({ path: "out.dat", format });
    const batch = (count: number) => Array.from({ length: count }, (_, n) => new Message(`{"n":${n}}`));
    for (const [calls, size] of [100, 1, 30_000].entries()) {
      await sink.send(...batch(size));
      expect(spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0)).toBe(calls + 1);
    }
    expect((await workspace.dir.read("out.dat")).split("\n")).toHaveLength(30_101 + (format === "csv" ? 1 : 0) + 1);
  },
);
