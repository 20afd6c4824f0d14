import { describe, expect, it } from "vitest";
import { heartbeatOf } from "../../src/cdc/stream/keep-alive.ts";

describe("an unresponsive server", () => {
  it.each([
    ["as long as it waits for others", undefined, 60_000, { tickMs: 10_000, idleTimeoutMs: 60_000 }],
    [
      "longer, where it waits longer since it decodes for long",
      null,
      600_000,
      { tickMs: 10_000, idleTimeoutMs: 600_000 },
    ],
    ["a minute if the server has no timeout", undefined, 0, { tickMs: 10_000, idleTimeoutMs: 60_000 }],
    ["for three intervals that were asked for", 2000, 60_000, { tickMs: 2000, idleTimeoutMs: 6000 }],
    ["for longer intervals too if the server has no timeout", 90_000, 0, { tickMs: 90_000, idleTimeoutMs: 270_000 }],
  ])("times out %s", (_, interval, timeoutMs, pace) => {
    expect(heartbeatOf(interval, timeoutMs)).toEqual(pace);
  });
});
