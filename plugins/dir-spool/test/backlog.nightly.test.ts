import { writeFileSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, fakePlugin, TempDir, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

it("delivers a backlog that exceeds one listing in order", async () => {
  await using dir = await TempDir.create();
  const names = Array.from({ length: 66_000 }, (_, n) => String(n).padStart(9, "0"));
  for (const name of names) writeFileSync(dir.file(`${name}.bin`), name);
  const publisher = new CollectingPublisher();
  const registry = createRegistry([plugin, fakePlugin({ fake: { publisher } })]);
  const input = { dir_spool: { path: dir.path, metadata_extension: "" } };
  const route = createBridge({ registry }).route("r", {
    exit_on_empty: true,
    concurrency: 1,
    input,
    output: { fake: {} },
  });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed" });
  expect(texts(publisher.messages)).toEqual(names);
});
