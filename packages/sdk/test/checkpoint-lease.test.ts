import { FakeClock, isPending } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { storedCheckpoint } from "../src/index.ts";
import { currentProcess } from "../src/state/process-identity.ts";
import { type CheckpointStorage, hasExited } from "../src/unstable.ts";

/** Above the largest pid on Linux. */
const UNUSED_PID = 2 ** 22 + 1;

function sharedStorage() {
  const state: { text?: string | undefined; failAfterWrite?: boolean } = {};
  const storage: CheckpointStorage = {
    read: async () => state.text,
    write: async (_, value) => void (state.text = value),
    async compareAndSet(_, expected, value) {
      if (state.text !== expected) return false;
      state.text = value;
      if (state.failAfterWrite) throw new Error("the response was lost");
      return true;
    },
    clear: async () => void (state.text = undefined),
    close: async () => {},
  };
  /** Each contender has its own clock, so not advancing one models a paused process. */
  function contender(route: string, draining = false) {
    const clock = new FakeClock();
    const checkpoint = storedCheckpoint({ key: "k", source: "s", open: async () => storage }, () => 5);
    const context = {
      route,
      clock,
      drain: draining ? {} : undefined,
      signal: new AbortController().signal,
      acks: { standby: vi.fn(() => () => {}) },
      onLost: vi.fn(),
    };
    return { ...context, checkpoint, acquire: () => checkpoint.acquire!(context) };
  }
  return { state, contender };
}

describe("checkpoint lease", () => {
  it("keeps a second reader on standby until the first closes", async () => {
    const { contender } = sharedStorage();
    const [leader, standby] = [contender("a"), contender("b")];
    await leader.acquire();
    const waiting = standby.acquire();
    await standby.clock.waiting();
    for (let i = 0; i < 12; i++) for (const { clock } of [leader, standby]) await clock.advance(5000);
    expect(await isPending(waiting)).toBe(true);
    expect(standby.acks.standby).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("in use by the route a"));

    await leader.checkpoint.write("7");
    await leader.checkpoint.close!();
    await standby.clock.runUntil(waiting, 2000);
    expect(await standby.checkpoint.read()).toMatchObject({ value: "7" });
  });

  it.each([undefined, "1"])("fences a paused holder whose last position was %s", async (position) => {
    const { contender } = sharedStorage();
    const [paused, standby] = [contender("a"), contender("b")];
    await paused.acquire();
    if (position) await paused.checkpoint.write(position);
    await standby.clock.runUntil(standby.acquire());
    expect(standby.clock.monotonic()).toBe(15_000);

    await expect(paused.checkpoint.write("2")).rejects.toMatchObject({ code: "MQB_CHECKPOINT_LEASE_LOST" });
    expect(paused.onLost).toHaveBeenCalledOnce();
    await paused.checkpoint.close!();
    expect((await standby.checkpoint.read())?.value).toBe(position);
    await standby.checkpoint.write("3");
  });

  it("is not taken or changed by a dry run of the same route in the same process", async () => {
    const { state, contender } = sharedStorage();
    const [leader, dryRun] = [contender("a"), contender("a", true)];
    await leader.acquire();
    await leader.checkpoint.write("1");
    const stored = state.text;
    await dryRun.checkpoint.acquire!({ ...dryRun, readOnly: true });
    await dryRun.checkpoint.write("9");
    await dryRun.checkpoint.close!();
    expect(state.text).toBe(stored);
    await leader.checkpoint.write("2");
  });

  it("notifies an idle holder that the checkpoint was reset", async () => {
    const { contender } = sharedStorage();
    const leader = contender("a");
    await leader.acquire();
    await contender("command").checkpoint.clear();
    await leader.clock.advance(5000);
    expect(leader.onLost).toHaveBeenCalledOnce();
  });

  it("takes over at once from a process that has exited", async () => {
    const { contender, state } = sharedStorage();
    const lease = { ...currentProcess(), pid: UNUSED_PID, route: "a", id: "x", revision: 1 };
    state.text = JSON.stringify({ mqb_checkpoint: 1, source: "s", value: "1", lease });
    await contender("a").acquire();
    expect(hasExited({ ...lease, pidNamespace: "pid:[1]" })).toBe(false);
  });

  it("fails a drain if the holder is alive", async () => {
    const { contender } = sharedStorage();
    const [leader, drain] = [contender("a"), contender("b", true)];
    await leader.acquire();
    const waiting = drain.acquire();
    await drain.clock.waiting();
    await leader.checkpoint.write("1");
    await expect(drain.clock.runUntil(waiting)).rejects.toMatchObject({ code: "MQB_CHECKPOINT_IN_USE" });
  });

  it("survives a write that was applied but reported an error", async () => {
    const { contender, state } = sharedStorage();
    const leader = contender("a");
    await leader.acquire();
    state.failAfterWrite = true;
    await expect(leader.checkpoint.write("1")).rejects.toThrow("lost");
    state.failAfterWrite = false;
    await leader.checkpoint.write("2");
    expect(await leader.checkpoint.read()).toMatchObject({ value: "2" });
  });

  it("leaves no record if no position was stored", async () => {
    const { contender, state } = sharedStorage();
    const leader = contender("a");
    await leader.acquire();
    await leader.checkpoint.close!();
    expect(state.text).toBeUndefined();
    expect(leader.clock.pending).toBe(0);
  });
});
