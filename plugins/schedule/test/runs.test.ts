import { createBridge, createRegistry, type RouteRunOptions } from "@mqb/core";
import { batchOf, type Clock, errors, Message, type StateStore, sleep } from "@mqb/sdk";
import standard from "@mqb/standard";
import { FakeClock, fakePlugin, recordingLogger, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

const [SECOND, MINUTE, DAY] = [1000, 60_000, 86_400_000];
const START = Date.UTC(2026, 0, 1);

/** Replicas of a route that runs every minute, with one store and one fake clock. Each run sends one message. */
async function cluster() {
  const clock = new FakeClock(START);
  const store = await createBridge({ registry: createRegistry([standard]), clock }).openStore("memory:");
  /** `replica@second` for each send that has started. */
  const sends: string[] = [];
  const sink = { durationMs: 0, error: undefined as Error | undefined };

  async function replica(name: string, { skewMs = 0, schedule = {} as object, run = {} as RouteRunOptions } = {}) {
    const self = { connections: 0, skewMs, isKilled: false, isCutOff: false };
    const ownClock: Clock = {
      now: () => clock.now() + self.skewMs,
      monotonic: () => clock.monotonic(),
      timer(ms, callback) {
        expect(ms).toBeLessThan(2 ** 31);
        return clock.timer(ms, () => self.isKilled || callback());
      },
    };
    const connect = () => {
      self.connections += 1;
      return { close: async () => void (self.connections -= 1) };
    };
    const reach = async (): Promise<StateStore> => {
      if (self.isCutOff) throw errors.UNAVAILABLE({ target: "the store" });
      return store;
    };
    const open = (): StateStore => ({
      ...connect(),
      getMany: async (keys) => (await reach()).getMany(keys),
      putMany: async (writes) => (await reach()).putMany(writes),
      deleteMany: async (keys) => (await reach()).deleteMany(keys),
    });
    const send = async (_: unknown, signal: AbortSignal) => {
      sends.push(`${name}@${clock.monotonic() / SECOND}`);
      if (sink.durationMs > 0) await sleep(ownClock, sink.durationMs, signal);
      signal.throwIfAborted();
      if (sink.error) throw sink.error;
      return undefined;
    };
    const fakes = fakePlugin(
      {
        source: { consumer: () => new ScriptedConsumer().push(batchOf([new Message("x")])).pushEnd() },
        sink: { publisher: () => ({ ...connect(), send }) },
      },
      { stores: { shared: { description: "", durable: true, open } } },
    );
    const log = recordingLogger();
    const bridge = createBridge({ registry: createRegistry([plugin, fakes]), clock: ownClock, log });
    const config = { input: { source: {} }, output: { sink: {} } };
    const route = bridge.route<unknown>(
      "r",
      { ...config, schedule: { cron: "* * * * *", store: "shared:", ...schedule } },
      // The fake clock would not wait for the write of a dead letter to a real disk.
      { letterFile: false, ...run },
    );
    await route.start();
    return Object.assign(self, { route, log, status: () => route.status() });
  }
  return { clock, sends, sink, replica };
}

describe("a scheduled route", () => {
  it.each([{}, { store: null }])("runs afresh at each time, and holds nothing in between (%j)", async (schedule) => {
    const { clock, sends, replica } = await cluster();
    const a = await replica("a", { schedule });
    await clock.advance(150 * SECOND);
    expect([sends, a.connections]).toEqual([["a@60", "a@120"], 0]);
    expect(a.status()).toMatchObject({
      state: "scheduled",
      healthy: true,
      accounting: { received: 2, delivered: 2 },
      schedule: { nextAt: START + 3 * MINUTE, last: { outcome: "completed", delivered: 1 }, runs: { completed: 2 } },
    });
    expect([(await a.route.stop()).outcome, clock.pending]).toEqual(["stopped", 0]);
  });

  it("follows the wall clock over a delay that is too long for a timer", async () => {
    const { clock, sends, replica } = await cluster();
    const a = await replica("a", { schedule: { cron: "0 0 26 * *" } });
    await clock.advance(MINUTE);
    // As after a suspend, during which timers pause.
    a.skewMs = 25 * DAY - 3 * MINUTE;
    await clock.advance(5 * MINUTE);
    expect(sends).toEqual(["a@180"]);
  });

  it("skips and reports the times that pass during a run or a pause", async () => {
    const { clock, sends, sink, replica } = await cluster();
    const a = await replica("a");
    sink.durationMs = 70 * SECOND;
    await clock.advance(150 * SECOND);
    a.route.pause();
    await clock.advance(MINUTE);
    a.route.resume();
    await clock.advance(MINUTE);
    expect([sends, a.status().schedule!.runs.skipped]).toEqual([["a@60", "a@240"], 2]);
    expect(a.log.entries.map(({ message }) => message).join()).toContain("skipped the run at 2026-01-01T00:02:00");
  });

  it.each([
    ["fails", errors.UNAVAILABLE({ target: "the sink" })],
    ["drops a message", errors.REJECTED({ target: "the sink" })],
  ])("is unhealthy on every replica after a run that %s, until one completes", async (_, error) => {
    const { clock, sends, sink, replica } = await cluster();
    await clock.advance(SECOND);
    const replicas = [await replica("a"), await replica("b", { skewMs: -SECOND })];
    sink.error = error;
    await clock.advance(90 * SECOND);
    replicas.push(await replica("restarted", { skewMs: -SECOND }));
    for (const one of replicas)
      expect(one.status()).toMatchObject({
        state: "scheduled",
        healthy: false,
        error: expect.stringContaining("the sink"),
      });
    sink.error = undefined;
    await clock.advance(MINUTE);
    expect(replicas.map((one) => one.status().healthy)).toEqual([true, true, true]);
    expect(sends).toEqual(["a@60", "a@120"]);
  });

  it("finishes the batch in flight when it is stopped", async () => {
    const { clock, sink, replica } = await cluster();
    const a = await replica("a");
    sink.durationMs = 3 * SECOND;
    await clock.advance(61 * SECOND);
    expect(await clock.runUntil(a.route.stop())).toMatchObject({ outcome: "stopped", accounting: { delivered: 1 } });
    expect(a.connections).toBe(0);
  });

  it("runs on demand, but never beside another run", async () => {
    const { clock, sends, sink, replica } = await cluster();
    const a = await replica("a");
    sink.durationMs = 9.5 * SECOND;
    a.route.runNow();
    await clock.advance(SECOND);
    expect(() => a.route.runNow()).toThrow("its state is running");
    const once = await replica("once", { run: { runOnce: true } });
    expect(await clock.runUntil(once.route.done)).toMatchObject({ outcome: "completed" });
    await clock.advance(MINUTE);
    expect(sends).toEqual(["a@0", "once@10", "a@60"]);
  });

  it("is unhealthy while its store is unavailable, and then runs late", async () => {
    const { clock, sends, replica } = await cluster();
    const a = await replica("a");
    a.isCutOff = true;
    await clock.advance(70 * SECOND);
    expect([sends, a.status()]).toMatchObject([[], { healthy: false, errorCode: "MQB_SCHEDULE_STORE" }]);
    a.isCutOff = false;
    await clock.advance(30 * SECOND);
    expect([sends.length, a.status().healthy]).toEqual([1, true]);
  });
});

describe("replicas", () => {
  it.each([0, 20 * SECOND, 130 * SECOND])("run each time once although a clock is %i ms behind", async (lagMs) => {
    const { clock, sends, replica } = await cluster();
    await replica("a");
    await clock.advance(61 * SECOND);
    await replica("b", { skewMs: -lagMs });
    await clock.advance(200 * SECOND);
    expect(sends.map((send) => send.slice(2))).toEqual(["60", "120", "180", "240"]);
  });

  it("do not overlap a long run, even if a clock is ahead", async () => {
    const { clock, sends, sink, replica } = await cluster();
    sink.durationMs = 100 * SECOND;
    await replica("a", { skewMs: 30 * SECOND });
    const b = await replica("b");
    await clock.advance(125 * SECOND);
    expect(b.status()).toMatchObject({ state: "standby", healthy: true });
    await clock.advance(40 * SECOND);
    expect(sends).toEqual(["a@30", "a@150"]);
  });

  it.each(["killed", "stopped", "cut off"])("repeat the run of one that is %s, after it has ended", async (fate) => {
    const { clock, sends, sink, replica } = await cluster();
    sink.durationMs = 40 * SECOND;
    const a = await replica("a");
    await clock.advance(SECOND);
    const b = await replica("b", { skewMs: -SECOND });
    await clock.advance(61 * SECOND);
    a.isKilled = fate === "killed";
    a.isCutOff = fate === "cut off";
    if (fate === "stopped") void a.route.stop();
    sink.durationMs = 0;
    await clock.advance(14 * SECOND);
    expect([sends.length, b.status().schedule!.runs.completed]).toEqual([2, 1]);
    if (!a.isKilled) expect(a.connections).toBe(0);
  });

  it("ignore a run whose time is far in the future", async () => {
    const { clock, sends, replica } = await cluster();
    const wrong = await replica("wrong", { skewMs: DAY });
    await clock.advance(61 * SECOND);
    await wrong.route.stop();
    await replica("b");
    await clock.advance(MINUTE);
    expect(sends).toEqual(["wrong@60", "b@120"]);
  });
});
