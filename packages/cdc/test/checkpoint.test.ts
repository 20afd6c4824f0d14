import type { Consumer, StateStore } from "@mqb/sdk";
import { FakeClock, FakeStateStore, fakeContext } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { ChangeCheckpoint } from "../src/checkpoint.ts";
import { ACKED } from "../src/stream-consumer.ts";

const SETUP = { store: "memory:", key: "k", source: "s", id: "i" };
const LEASE_LOST = { code: "MQB_CHECKPOINT_LEASE_LOST" };

/** Each process has its own clock, so not advancing one models a paused process. */
function cluster() {
  const store = new FakeStateStore(new FakeClock());
  return (route: string) => {
    const clock = new FakeClock();
    const own: StateStore = {
      getMany: (keys) => store.getMany(keys),
      putMany: (writes) => store.putMany(writes),
      deleteMany: (keys) => store.deleteMany(keys),
      close: async () => {},
    };
    const ownership = { release: vi.fn(), lose: vi.fn(), resume: vi.fn() };
    const context = { ...fakeContext({ acks: { ownership } }), route, clock, openStore: async () => own };
    async function lead(): Promise<ChangeCheckpoint> {
      const checkpoint = await ChangeCheckpoint.open(SETUP, context);
      await clock.runUntil(checkpoint.acquire(context, () => context.session.delete(ACKED)));
      return checkpoint;
    }
    return { lead, store: own, ownership, session: context.session };
  };
}

it("fences the position and the documents of a paused leader", async () => {
  const process = cluster();
  const paused = await process("a").lead();
  const leader = await process("b").lead();
  expect(await leader.readPosition(Number)).toBeUndefined();
  await leader.writePosition("9", "new");
  await expect(paused.writeDocument("backfill", "stale")).rejects.toMatchObject(LEASE_LOST);
  await expect(paused.writePosition("1", "old")).rejects.toMatchObject(LEASE_LOST);
  await paused.close();
  expect(await leader.readPosition(Number)).toMatchObject({ value: 9, server: "new" });
  expect(await leader.readDocument("backfill")).toBeUndefined();
});

it("makes the route abort its work when the lease is lost", async () => {
  const process = cluster();
  const former = process("a");
  const paused = await former.lead();
  await process("b").lead();
  await expect(paused.renewLease()).rejects.toMatchObject(LEASE_LOST);
  expect(former.ownership.lose).toHaveBeenCalledOnce();
});

it("makes the source unhealthy until a position is stored again", async () => {
  const { lead, store } = cluster()("a");
  const checkpoint = await lead();
  const consumer: Consumer = { receive: vi.fn(), close: vi.fn(), status: () => ({ healthy: true, target: "db" }) };
  checkpoint.guard(consumer);

  vi.spyOn(store, "putMany").mockRejectedValueOnce(new Error("disk full"));
  await expect(checkpoint.writePosition("1", "s")).rejects.toThrow("disk full");
  expect(consumer.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("disk full") });
  await checkpoint.writePosition("1", "s");
  expect(consumer.status!().healthy).toBe(true);
});

it.each([
  ["position", (checkpoint: ChangeCheckpoint) => checkpoint.writePosition("1", "s")],
  ["document", (checkpoint: ChangeCheckpoint) => checkpoint.writeDocument("tables", "stale")],
])("fences a leader that was paused while it wrote a %s", async (name, write) => {
  const process = cluster();
  const former = process("a");
  const paused = await former.lead();
  const { putMany } = former.store;
  let leader: ChangeCheckpoint | undefined;
  former.store.putMany = async (writes) => {
    if (!leader && writes[0]!.key === (name === "position" ? "k" : "k:tables")) {
      leader = await process("b").lead();
      await leader.writePosition("9", "s");
      await leader.writeDocument("tables", "new");
    }
    return await putMany(writes);
  };
  await expect(write(paused)).rejects.toMatchObject(LEASE_LOST);
  expect([(await leader!.readPosition(Number))?.value, await leader!.readDocument("tables")]).toEqual([9, "new"]);
});

it("keeps the session's progress after a reconnect, but not after another process has led", async () => {
  const process = cluster();
  const former = process("a");
  const first = await former.lead();
  await first.writePosition("1", "s");
  former.session.set(ACKED, 2n);
  await first.close();
  await (await former.lead()).close();
  expect(former.session.has(ACKED)).toBe(true);

  const other = await process("b").lead();
  await other.writePosition("9", "s");
  await other.close();
  await former.lead();
  expect(former.session.has(ACKED)).toBe(false);
});
