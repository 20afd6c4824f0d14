import { Session } from "@mqb/sdk";
import { expect, it } from "vitest";
import { MirrorState } from "../src/mirror-state.ts";

const TABLE = { schema: "s", table: "t", hasKey: false, parts: [] };

it("copies a table again after a restart within a transaction that cannot be replayed, or on another server", async () => {
  const session = new Session();
  const state = await MirrorState.load(undefined, session, "a");
  const pendingAfterRestart = async (server = "a") => {
    await state.save();
    const restarted = await MirrorState.load(undefined, session, server);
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
