import { describe, expect, it } from "vitest";
import { heartbeatOf } from "../../src/cdc/stream/keep-alive.ts";

describe("an unresponsive server", () => {
  it.each([
    ["after the server's wal_sender_timeout", undefined, 60_000, { tickMs: 10_000, idleTimeoutMs: 60_000 }],
    ["later if wal_sender_timeout is longer", null, 600_000, { tickMs: 10_000, idleTimeoutMs: 600_000 }],
    ["after a minute if the server has no timeout", undefined, 0, { tickMs: 10_000, idleTimeoutMs: 60_000 }],
    ["after three configured intervals", 2000, 60_000, { tickMs: 2000, idleTimeoutMs: 6000 }],
    ["after at least a second", 1, 60_000, { tickMs: 1, idleTimeoutMs: 1000 }],
    ["after three long intervals if the server has no timeout", 90_000, 0, { tickMs: 90_000, idleTimeoutMs: 270_000 }],
  ])("times out %s", (_, interval, timeoutMs, expected) => {
    expect(heartbeatOf(interval, timeoutMs)).toEqual(expected);
  });
});
