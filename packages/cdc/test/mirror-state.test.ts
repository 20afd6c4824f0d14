import { expect, it } from "vitest";
import { MirrorState } from "../src/mirror-state.ts";

const TABLE = { schema: "s", table: "t", hasKey: false, parts: [] };

function memoryStore(): Parameters<typeof MirrorState.load>[0] {
  let stored: unknown;
  return {
    readDocument: async <T>() => stored as T | undefined,
    writeDocument: async (_name, value) => void (stored = value),
  };
}

it("tells an interrupted first copy from an interrupted later one", async () => {
  const store = memoryStore();
  const state = await MirrorState.load(store, "a");
  const wasCopiedAfterRestart = async () => {
    await state.save();
    return (await MirrorState.load(store, "a")).wasCopied(TABLE);
  };
  expect(await wasCopiedAfterRestart()).toBe(false);

  state.start(TABLE);
  state.invalidateAll("the replication slot was missing");
  expect(await wasCopiedAfterRestart()).toBe(false);

  state.complete(TABLE, 10n);
  state.invalidate(TABLE);
  state.start(TABLE);
  expect(await wasCopiedAfterRestart()).toBe(true);
});

it("copies a table again after a restart within a transaction that cannot be replayed, or on another server", async () => {
  const store = memoryStore();
  const state = await MirrorState.load(store, "a");
  const pendingAfterRestart = async (server = "a") => {
    await state.save();
    const restarted = await MirrorState.load(store, server);
    restarted.reconcile([TABLE]);
    return restarted.isComplete(TABLE) ? [] : [TABLE];
  };
  state.complete(TABLE, 10n);
  state.forbidReplay(TABLE, 20n);
  state.confirm(19n);
  expect([state.includes(TABLE, 10n), state.includes(TABLE, 20n)]).toEqual([true, false]);
  expect(await pendingAfterRestart()).toEqual([TABLE]);
  state.confirm(20n);
  expect(await pendingAfterRestart()).toEqual([]);
  expect(await pendingAfterRestart("b")).toEqual([TABLE]);
});
