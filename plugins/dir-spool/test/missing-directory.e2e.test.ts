import { existsSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, fakePlugin, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

it("a drain of a missing spool fails and creates nothing", async () => {
  await using dir = await TempDir.create();
  const path = dir.file("mistyped");
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: new CollectingPublisher() } })]);
  const config = { input: { dir_spool: { path } }, output: { sink: {} }, exit_on_empty: true };
  await expect(createBridge({ registry }).route("r", config).start()).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
  expect(existsSync(path)).toBe(false);
});
