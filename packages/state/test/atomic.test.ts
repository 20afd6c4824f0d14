import { FakeClock, recordingLogger, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { fileStore, memoryStore } from "../src/index.ts";

const text = (key: string, value: string) => ({ key, value: Buffer.from(value) });

describe.each([
  ["memory:", memoryStore],
  ["file:s.json", fileStore],
])("an atomic write to %s", (url, definition) => {
  const open = async ({ path: baseDir }: TempDir) =>
    definition.open(url, { log: recordingLogger(), clock: new FakeClock(), baseDir, local: (_, make) => make() });

  it("writes all entries if every condition holds", async () => {
    await using dir = await TempDir.create();
    const store = await open(dir);
    expect(store.hasAtomicWrites).toBe(true);

    const results = await store.putMany([{ ...text("a", "1"), expectedVersion: null }, text("b", "2")], {
      atomic: true,
    });
    const entries = await store.getMany(["a", "b"]);
    expect(results).toEqual(entries.map((entry) => ({ type: "written", version: entry!.version })));
  });

  it("writes nothing and returns the current entries if one condition fails", async () => {
    await using dir = await TempDir.create();
    const store = await open(dir);
    await store.putMany([text("a", "1"), text("c", "1")]);
    const before = await store.getMany(["a", "b", "c"]);

    const writes = [text("a", "2"), text("b", "2"), { ...text("c", "2"), expectedVersion: null }];
    expect(await store.putMany(writes, { atomic: true })).toEqual(
      before.map((current) => ({ type: "conflict", current })),
    );
    expect(await store.getMany(["a", "b", "c"])).toEqual(before);
  });
});
