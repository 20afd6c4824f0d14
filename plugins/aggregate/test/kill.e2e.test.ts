import { randomInt } from "node:crypto";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("counting-route.mjs", import.meta.url));
const KEYS = 7;
const NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);
/** MQB_KILLS=50 is the long form. */
const KILLS = Number(process.env["MQB_KILLS"] || (NIGHTLY ? 4 : 2));
const COUNT = 500 * KILLS;
/** A run is killed after at most this many messages, which leaves some for the last run. */
const LATEST_KILL = 300;
/** Each round starts a process, which takes seconds on a busy machine. */
const TIMEOUT_MS = 60_000 * (KILLS + 1);
/** Messages that one process can have in flight when it is killed. */
const IN_FLIGHT = 20 * 8;

interface Row {
  readonly id: number;
  readonly k: number;
  readonly f: { readonly n: number; readonly ids: number };
  readonly x: number;
}

/** The written rows. The next start truncates a partial line left by a kill. */
function rowsOf(text: string): Row[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Row);
}

describe.each(["shared", "single_writer"])("states on disk, %s, after a kill -9 at any moment", (consistency) => {
  it.each(NIGHTLY ? ["input", "output"] : [consistency === "shared" ? "input" : "output"])(
    "are intact, include every message, and count only in-flight messages twice (%s)",
    async (side) => {
      await using dir = await TempDir.create();
      const rows = Array.from({ length: COUNT }, (_, id) => `{"id":${id},"k":${id % KEYS},"all":"all"}\n`);
      await dir.write("in.jsonl", rows.join(""));
      const args = [PROGRAM, dir.path, consistency, side];
      for (let run = 0; run < KILLS; run++) {
        await using child = runProcess({ args: [...args, String(randomInt(LATEST_KILL))] });
        expect(await child.ended, child.stderr).toMatchObject({ signal: "SIGKILL" });
      }
      await using last = runProcess({ args });
      await last.ended;
      expect([last.stdout, last.stderr]).toEqual(["completed\n", ""]);

      const written = rowsOf(await dir.read("out.jsonl"));
      const states = JSON.parse(await dir.read("states.json")) as Record<string, string>;
      const state = (key: string): string => states[`mqb_aggregate_r/${key}`]!;
      const max = KILLS * IN_FLIGHT;
      // No message and no count is lost.
      expect(new Set(written.map(({ id }) => id)).size).toBe(COUNT);
      expect(written.length).toBeLessThanOrEqual(COUNT + max);
      let counted = 0;
      for (let k = 0; k < KEYS; k++) {
        const [ids, n] = JSON.parse(state(`f:${k}`)) as [number, number];
        const rowsOfKey = written.filter((row) => row.k === k);
        const expected = rows.map((_, id) => id).filter((id) => id % KEYS === k);
        expect(n).toBeGreaterThanOrEqual(expected.length);
        expect(ids).toBeGreaterThanOrEqual(expected.reduce((sum, id) => sum + id, 0));
        // The messages carry what was stored, and never more.
        expect(Math.max(...rowsOfKey.map((row) => row.f.n))).toBe(n);
        counted += n;
      }
      expect(counted).toBeLessThanOrEqual(COUNT + max);
      expect(Number(state("x:all"))).toBe(counted);
      expect(Math.max(...written.map((row) => row.x))).toBe(counted);
    },
    TIMEOUT_MS,
  );
});
