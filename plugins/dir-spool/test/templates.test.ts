import { readdirSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

it("writes one spool per template value, and stays inside its directory", async () => {
  await using dir = await TempDir.create();
  const bridge = createBridge({ registry: createRegistry([plugin]), baseDir: dir.path });
  const publisher = await bridge.openPublisher({ dir_spool: { path: "spools/${payload:to}" } });
  const batch = batchOf(["a", "..", "b"].map((to) => new Message(JSON.stringify({ to }))));
  const outcomes = await publisher.send(batch, new AbortController().signal);
  await publisher.close();
  expect(outcomes).toMatchObject([{ type: "accepted" }, { error: { kind: "permanent" } }, { type: "accepted" }]);
  expect([readdirSync(dir.path), readdirSync(dir.file("spools")).sort()]).toEqual([["spools"], ["a", "b"]]);
});
