import { FakeClock, recordingLogger } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { DEFAULT_RESPONSE_TIMEOUT_MS as PERIOD, type RequestState, Watchdog } from "../src/watchdog.ts";

const MINUTE = 60_000;

function watch(inspect: (clock: FakeClock) => Promise<RequestState>, progress: () => number | undefined = () => 1) {
  const clock = new FakeClock();
  const log = recordingLogger();
  const spies = { inspect: vi.fn(() => inspect(clock)), onTimeout: vi.fn() };
  const watchdog = new Watchdog({ target: "db", timeoutMs: PERIOD, clock, log, progress, ...spies });
  return { clock, log, watchdog, ...spies };
}

it("times out a request that the server is not executing within 30 seconds", async () => {
  const { clock, inspect, onTimeout } = watch(async () => "stalled");
  await clock.advance(PERIOD);
  expect(inspect).not.toHaveBeenCalled();
  await clock.advance(10_000);
  expect(onTimeout.mock.calls).toEqual([[expect.objectContaining({ code: "MQB_TIMEOUT", kind: "connection" }), true]]);
  expect(clock.pending).toBe(0);
});

it("times out within a minute if the server is suspended", async () => {
  const { clock, onTimeout } = watch(
    (time) => new Promise((_, reject) => time.timer(10_000, () => reject(new Error("no response")))),
  );
  await clock.advance(MINUTE);
  expect(onTimeout.mock.calls).toEqual([[expect.objectContaining({ code: "MQB_TIMEOUT" }), false]]);
});

it("waits as long as the server executes, despite single failed inspections", async () => {
  let count = 0;
  const { clock, onTimeout } = watch(async () => (count++ % 2 ? "executing" : Promise.reject(new Error("reset"))));
  await clock.advance(20 * MINUTE);
  expect(count).toBeGreaterThan(45);
  expect(onTimeout).not.toHaveBeenCalled();
});

it.each([
  ["nothing awaits a response", () => undefined],
  ["data flows", () => Math.random()],
])("does not inspect the server while %s", async (_, progress) => {
  const { clock, inspect } = watch(async () => "stalled", progress);
  await clock.advance(2 * MINUTE);
  expect(inspect).not.toHaveBeenCalled();
});

it("discards an inspection during which the response arrived", async () => {
  let inspections = 0;
  const { clock, onTimeout } = watch(
    async () => {
      inspections++;
      return "stalled";
    },
    () => Math.floor(inspections / 2),
  );
  await clock.advance(2 * MINUTE);
  expect(inspections).toBeGreaterThan(2);
  expect(onTimeout).not.toHaveBeenCalled();
});

it("warns once and waits 15 minutes if the server cannot tell", async () => {
  const { clock, log, onTimeout } = watch(async () => ({ unknown: "too many connections" }));
  await clock.advance(14 * MINUTE);
  expect(onTimeout).not.toHaveBeenCalled();
  expect(log.entries).toMatchObject([{ level: "warn", message: expect.stringContaining("too many connections") }]);
  await clock.advance(2 * MINUTE);
  expect(onTimeout).toHaveBeenCalledOnce();
});

it("leaves no timer after it is stopped", () => {
  const { clock, watchdog } = watch(async () => "stalled");
  watchdog.stop();
  expect(clock.pending).toBe(0);
});
