import { describe, expect, it } from "vitest";
import { toPosition } from "../../src/cdc/binlog-position.ts";
import { beginSnapshot } from "../../src/cdc/snapshot.ts";
import type { Session } from "../../src/client/session.ts";

describe.each(["with", "without"])("a MySQL snapshot %s GTIDs", (mode) => {
  /** A fake server that advances to the next state after each delay. Returns the state in which the snapshot began. */
  async function snapshotStart(
    ends: number[],
    inFlight: number[],
    signal = new AbortController().signal,
  ): Promise<number> {
    let [now, began] = [0, -1];
    const respond = (sql: string): unknown[] => {
      if (sql.includes("MASTER STATUS")) return ["binlog.000001", ends[now]];
      if (sql.includes("anonymous")) return ["", mode === "with" ? 0 : inFlight[now]];
      if (sql.includes("gtid_owned")) return [mode === "with" ? ":7#12".repeat(inFlight[now]!) : ""];
      if (sql.includes("SLEEP")) now++;
      if (sql.startsWith("START")) began = now;
      return [];
    };
    const session = { isMariaDb: false, query: async (sql: string) => ({ rows: [respond(sql)] }) };
    expect((await beginSnapshot(session as unknown as Session, signal)).position).toBe(toPosition(1, ends[0]!));
    return began;
  }

  it.each([
    ["begins immediately if all transactions are committed", [100], [0]],
    ["waits for transactions that are logged but not committed", [100, 100, 100], [2, 1, 0]],
    ["does not wait for transactions that were logged later", [100, 200, 300, 300], [1, 2, 3, 2]],
  ])("%s", async (_, ends, inFlight) => {
    expect(await snapshotStart(ends, inFlight)).toBe(ends.length - 1);
  });

  it("stops waiting when the route stops", async () => {
    await expect(snapshotStart([100], [1], AbortSignal.abort())).rejects.toMatchObject({ name: "AbortError" });
  });
});
