import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { checkpointKey } from "@mqb/sdk";
import { expect, it, onTestFinished } from "vitest";
import { setUp } from "./helpers.ts";
import { localFolder, testReading } from "./reading-suite.ts";

testReading("a path", localFolder(""), false);
testReading("local-store:", localFolder("local-store:"));

const RESUMING = { url: "root", format: "raw", cursor_id: "c", checkpoint_store: "cp.json" };

async function store() {
  const context = await setUp();
  const folder = await localFolder("")(context.dir);
  return { ...context, put: (path: string, text = path) => folder.put(path, Buffer.from(text)) };
}

it("resumes after the key that mq-bridge stored, and finds late objects from then on", async () => {
  const { dir, put, read } = await store();
  await Promise.all([put("b"), put("c")]);
  const value = JSON.stringify({ mqb_checkpoint: 1, source: "object_store", value: dir.file("root/c").slice(1) });
  await dir.write("cp.json", JSON.stringify({ [checkpointKey("root", "c")]: value }));
  expect(await read(RESUMING)).toMatchObject({ outcome: "completed", lines: [] });
  await Promise.all([put("a"), put("d")]);
  expect((await read(RESUMING)).lines).toEqual(["a", "d"]);
});

it("completes a resumed drain whose objects have expired", async () => {
  const { dir, put, read } = await store();
  await put("a");
  await read(RESUMING);
  await rm(dir.file("root/a"));
  expect(await read(RESUMING)).toMatchObject({ outcome: "completed", lines: [] });
});

it("counts the objects that appear after late_window_ms as dropped, once", async () => {
  const { dir, put, read } = await store();
  const config = { ...RESUMING, late_window_ms: 1000 };
  await mkdir(dir.file("late"));
  await Promise.all(["a", "b"].map((name) => writeFile(dir.file(`late/${name}`), name)));
  await setTimeout(1100);
  await put("c");
  await read(config);

  await rename(dir.file("late"), dir.file("root/late"));
  expect(await read(config)).toMatchObject({ lines: [], accounting: { dropped: 2 } });
  expect(await read(config)).toMatchObject({ lines: [], accounting: { dropped: 0 } });
});

it("reconnects when a new folder changes the type of a described partition column", async () => {
  const { dir, bridge, put } = await store();
  await mkdir(dir.file("root"));
  const config = { url: "root", format: "raw", hive_partitioning: true, polling_interval_ms: 5 };
  const consumer = await bridge.openConsumer({ object_store: config });
  onTestFinished(() => consumer.close());
  const { signal } = new AbortController();
  await put("k=1/a", "{}");
  expect((await consumer.receive(1, signal)).batch.at(0).text()).toBe('{"k":1}');
  await consumer.describe!();
  await put("k=007/a", "{}");
  await expect(consumer.receive(1, signal)).rejects.toMatchObject({ kind: "connection" });
});

it("tells a route that requires a guarantee which objects it can miss", async () => {
  const { bridge } = await setUp();
  const route = { input: { object_store: RESUMING }, output: { file: { path: "out" } } };
  const check = (options: object) => JSON.stringify(bridge.check("r", { ...route, ...options }).problems);
  expect(check({ required_delivery: "at_least_once" })).toContain("MQB_OBJECT_LATE");
  expect(check({})).not.toContain("MQB_OBJECT_LATE");
});
