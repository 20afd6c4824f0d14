import { ACK, batchOf, Message } from "@mqb/core/plugin";
import { FakeClock, FakeScope, FakeStateStore, TempDir, texts } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { NEVER, open } from "./setup.ts";

it.each(["sled://keys", "postgres://h/d"])("%s keeps only the keys of the finished part of a batch", async (store) => {
  await using dir = await TempDir.create();
  const clock = new FakeClock();
  const shared = new FakeStateStore(clock);
  vi.spyOn(shared, "close").mockResolvedValue();
  const start = () =>
    open({ store }, { clock, scope: new FakeScope(), baseDir: dir.path, openStore: async () => shared });
  const batch = batchOf(["a", "a", "b", "b"].map((payload) => new Message(payload)));

  const first = await start();
  const commitPart = vi.fn(async () => {});
  vi.spyOn(first.source, "receive").mockResolvedValue({ batch, commit: async () => {}, commitPart });
  await (await first.consumer.receive(10, NEVER)).commitPart!([ACK, undefined]);
  expect(commitPart).toHaveBeenCalledWith([ACK, ACK, undefined, undefined]);
  await first.consumer.close();

  const second = await start();
  second.source.push(batch);
  expect(texts((await second.consumer.receive(10, NEVER)).batch)).toEqual(["b"]);
  await second.consumer.close();
});
