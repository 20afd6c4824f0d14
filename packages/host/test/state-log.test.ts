import { readFile, writeFile } from "node:fs/promises";
import { fileStore } from "@mqb/state";
import { FakeClock, recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { checkCheckpointFile, repairCheckpointFile } from "../src/operations/state/checkpoint-file.ts";

it("checks and repairs a state file that is a log", async () => {
  await using dir = await TempDir.create();
  const path = dir.file("state.json");
  const store = await fileStore.open(path, {
    log: recordingLogger(),
    clock: new FakeClock(),
    baseDir: "/",
    local: (_, create) => create(),
  });
  // A value must not be taken for the marker of a newer release.
  const value = Buffer.from('{"mqb_format_3":""}'.padEnd(40_000));
  for (const key of ["first", "second", "third"]) await store.putMany([{ key, value }]);
  await store.close();
  expect(await checkCheckpointFile(path)).toEqual({ state: "intact", details: [`${path} holds 3 entries`] });

  const bytes = await readFile(path);
  bytes.write("SECOND", bytes.indexOf("second"));
  await writeFile(path, bytes);
  expect(await checkCheckpointFile(path)).toMatchObject({ state: "damaged" });
  expect(await repairCheckpointFile(path)).toMatchObject({ state: "repaired" });
  expect(bytes.equals(await readFile(`${path}.damaged`))).toBe(true);
  expect(await checkCheckpointFile(path)).toEqual({ state: "intact", details: [`${path} holds 2 entries`] });
});
