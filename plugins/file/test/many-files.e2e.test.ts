import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import type { StateStore, StateWrite } from "@mqb/core/plugin";
import { fileStore } from "@mqb/state";
import { afterEach, describe, expect, it, vi } from "vitest";
import { fileConfig } from "../src/config.ts";
import { groupCheckpoint } from "../src/source/checkpoint.ts";
import { Selection } from "../src/source/follow/listing.ts";
import { FollowingRoute } from "./following-route.ts";

const OPTIONS = { path: "logs/*.log", format: "raw", group_id: "g", checkpoint_store: "file:position.json" } as const;
const nameOf = (n: number): string => `logs/${String(n).padStart(5, "0")}.log`;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** The store is a real file, so an acknowledgment takes a while. */
async function until(route: FollowingRoute, lines: number): Promise<void> {
  while (route.delivered.length < lines) await route.wait(0);
  await route.idle();
}

/** Returns a running route that has read one line from each file, and the writes that reach its store. */
async function routeWith(files: number) {
  const writes: StateWrite[] = [];
  const control: { failsOnce?: "before" | "after" | undefined } = {};
  const route: FollowingRoute = await FollowingRoute.create(OPTIONS, async (url, context): Promise<StateStore> => {
    const store = await fileStore.open(url, { ...context, local: (_, create) => create() });
    const putMany = store.putMany.bind(store);
    store.putMany = async (batch, options) => {
      const { failsOnce } = control;
      control.failsOnce = undefined;
      writes.push(...batch);
      const results = failsOnce === "before" ? [] : await putMany(batch, options);
      if (failsOnce) throw new Error("made to fail");
      return results;
    };
    return store;
  });
  for (let n = 0; n < files; n++) {
    route.append(nameOf(n), `first ${n}\n`);
    fs.utimesSync(route.path(nameOf(n)), 1e9, 1e9);
  }
  await route.start();
  await until(route, files);
  await route.wait(1);
  await route.idle();
  return { route, writes, control };
}

describe("the position of many files", () => {
  it("writes only the file that has changed", async () => {
    const { route, writes } = await routeWith(600);
    const appendLine = async (): Promise<void> => {
      const lines = route.delivered.length + 1;
      route.append(nameOf(300), `line ${lines}\n`);
      await route.wait(1);
      await until(route, lines);
    };
    // This save also notes that the last file was read to its end.
    await appendLine();

    const before = fs.statSync(route.path("position.json"));
    writes.length = 0;
    for (let line = 0; line < 10; line++) await appendLine();

    const after = fs.statSync(route.path("position.json"));
    expect(new Set(writes.map(({ key }) => key)).size).toBe(2);
    expect(after.ino).toBe(before.ino);
    expect(after.size - before.size).toBeLessThan(10 * 2048);
  });

  it("resumes after files were added, continued and removed", async () => {
    const { route, writes } = await routeWith(300);
    for (let round = 0; round < 3; round++) {
      await route.stop();
      writes.length = 0;
      const known = route.delivered.length;
      fs.rmSync(route.path(nameOf(round)));
      route.append(nameOf(150), `more ${round}\n`);
      route.append(`logs/0-${round}.log`, `new ${round}\n`);
      await route.start();
      await until(route, known + 2);
      expect(route.delivered.slice(known)).toEqual([`more ${round}`, `new ${round}`]);
      expect(new Set(writes.map(({ key }) => key)).size).toBeLessThan(10);
    }
  });

  it.each(["before", "after"] as const)("survives a failure %s a write is applied", async (moment) => {
    const { route, control } = await routeWith(150);
    control.failsOnce = moment;
    route.append(nameOf(7), "second\n");
    await expect(route.wait(1).then(() => until(route, 151))).rejects.toThrow("made to fail");
    await route.stop();

    route.append(nameOf(8), "third\n");
    await route.start();
    await until(route, 152);
    expect(route.delivered.slice(150)).toEqual(["second", "third"]);
  });

  it("is deleted completely by a reset", async () => {
    const { route } = await routeWith(300);
    await route.stop();
    const checkpoint = groupCheckpoint(fileConfig.parse(OPTIONS), route.shared)!;
    await checkpoint.clear();
    await checkpoint.close?.();
    expect(fs.readFileSync(route.path("position.json"), "utf8")).toBe("{}");
  });

  it.each([
    [100, 2],
    [101, 3],
  ])("has, with %i files, version %i", async (files, version) => {
    const { route } = await routeWith(files);
    await route.stop();
    const content = fs.readFileSync(route.path("position.json"), "latin1");
    expect([...content.matchAll(/mqb_checkpoint\W+(\d)/g)].at(-1)?.[1]).toBe(String(version));
  });
});

it("lists a large folder less often, and still follows it without watch events", async () => {
  const watch = vi.spyOn(fs, "watch").mockImplementation(() => {
    throw new Error("made to fail");
  });
  syncBuiltinESMExports();
  const { route } = await routeWith(2500);
  expect(watch).toHaveBeenCalled();

  const list = vi.spyOn(Selection.prototype, "list");
  await route.wait(12);
  expect(list).toHaveBeenCalledTimes(4);

  route.append(nameOf(0), "idle\n");
  route.append("logs/new.log", "new\n");
  await route.wait(3);
  await until(route, 2502);

  // An active file does not wait for a listing.
  for (let line = 1; line <= 3; line++) {
    route.append(nameOf(0), `active ${line}\n`);
    await route.wait(1);
    await until(route, 2502 + line);
  }
});
