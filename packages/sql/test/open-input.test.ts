import { Message } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { FakeClock, FakeStateStore, fakeContext, slabOf } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import type { SqlxConfig } from "../src/options/config.ts";
import { openInput } from "../src/source/open-input.ts";

it("closes the checkpoint store if the input fails to open", async () => {
  const closed: string[] = [];
  const database = {
    preparePages: async () => ({ kind: "int" }),
    describe: async () => {},
    close: async () => void closed.push("database"),
  };
  const driver = { dialect: { name: "postgres" }, target: () => "postgres://h/d", connect: async () => database };
  const store = new FakeStateStore(new FakeClock());
  await store.putMany([{ key: "t:c", value: Buffer.from("str:abc") }]);
  vi.spyOn(store, "close").mockImplementation(async () => void closed.push("store"));
  const context = fakeContext({ service: () => driver as never, openStore: async () => store });
  const config = { url: "postgres://h/d", table: "t", cursor_column: "id", cursor_id: "c", shared: false };
  const opening = openInput({ ...config, checkpoint_store: "file:positions.json" } as SqlxConfig, context);
  await expect(opening).rejects.toMatchObject({ code: "MQB_CHECKPOINT_INVALID" });
  expect(closed).toEqual(["store", "database"]);
});

it("the next connection stores an acked position even if no further row arrives", async () => {
  const read = async (after: string | undefined) =>
    slabOf(after === undefined ? [new Message('{"id":7}')] : []).unsafeSlab;
  const database = {
    preparePages: async () => ({ kind: "int", read, last: async () => "7" }),
    describe: async () => {},
    close: async () => {},
  };
  const driver = { dialect: { name: "postgres" }, target: () => "postgres://h/d", connect: async () => database };
  const store = new FakeStateStore(new FakeClock());
  vi.spyOn(store, "close").mockResolvedValue();
  const stored = async () => Buffer.from((await store.getMany(["t:c"]))[0]?.value ?? []).toString();
  const context = fakeContext({ service: () => driver as never, openStore: async () => store });
  const config = { url: "postgres://h/d", table: "t", cursor_column: "id", cursor_id: "c" };
  const open = () => openInput({ ...config, checkpoint_store: "file:positions.json" } as SqlxConfig, context);

  const first = await open();
  vi.spyOn(store, "putMany").mockRejectedValueOnce(Object.assign(new Error("no"), { retryable: false }));
  await (await first.receive(10, context.signal)).commit();
  await first.close();
  expect(await stored()).toBe("");

  const second = await open();
  expect(await stored()).toContain('"value":"int:7"');
  await second.close();
});
