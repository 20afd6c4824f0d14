import { appendFileSync, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const folder = folderPerTest();

/** Set MQB_KILLS=50 for a longer run. */
const ROUNDS = Number(process.env["MQB_KILLS"] || 8);
const ROWS_PER_ROUND = 375;
/** The startup time on a loaded machine. */
const TIMEOUT_MS = 40_000 * (ROUNDS + 1);
const BATCH = 20;
const WORKERS = 2;
/** Batches that were written but not committed. */
const WAITING = 2;
const path = (name: string): string => join(folder.path, name);
const size = (name: string): number => (existsSync(path(name)) ? statSync(path(name)).size : 0);

const rows = Array.from({ length: ROUNDS * ROWS_PER_ROUND }, (_, n) => `row ${n}`);
const append = (lines: string[]): void => appendFileSync(path("in.txt"), `${lines.join("\n")}\n`);

const config = (store: string, drains: boolean): string => `routes:
  r:
    exit_on_empty: ${drains}
    batch_size: ${BATCH}
    concurrency: ${WORKERS}
    commit_concurrency_limit: ${WAITING}
    input:
      middlewares: [{ deduplication: { store: "${store}", ttl_seconds: 3600, key: "\${message:payload}" } }]
      file: { path: in.txt, format: raw, mode: group_subscribe, group_id: g }
    output:
      file: { path: out.txt, format: raw, fsync: batch }
      middlewares: [{ delay: { delay_ms: 3 } }]
`;

it.each(["file:keys", ...(process.env["MQB_TEST_NIGHTLY"] ? ["sled://keys?durable=true"] : [])])(
  "keeps the keys of all committed messages across kills: %s",
  async (store) => {
    folder.write("config.yml", config(store, false));
    const args = ["run", "--no-metrics"];
    for (let round = 0; round < ROUNDS; round++) {
      // Each run has new rows and does not drain, so it is killed however late the signal is sent.
      append(rows.slice(round * ROWS_PER_ROUND, (round + 1) * ROWS_PER_ROUND));
      const before = size("out.txt");
      const running = startCli(args, { cwd: folder.path });
      const poller = setInterval(() => {
        if (size("out.txt") === before) return;
        clearInterval(poller);
        setTimeout(() => running.child.kill("SIGKILL"), (round % 8) * 7);
      }, 1);
      const result = await running.done;
      clearInterval(poller);
      expect(result).toMatchObject({ code: "SIGKILL" });
      const { code, stdout } = await folder.mqb(["state", "check"]);
      expect([code, stdout], `after kill ${round}`).toEqual([0, expect.stringMatching(/: (intact|absent)\n/)]);
    }
    append(rows);
    folder.write("config.yml", config(store, true));
    expect(await folder.mqb(args)).toMatchObject({ code: 0 });

    const written = readFileSync(path("out.txt"), "utf8").split("\n").slice(0, -1);
    expect(new Set(written)).toEqual(new Set(rows));
    // Messages in flight at a kill may have been written before their keys were stored.
    expect(written.length - rows.length).toBeLessThanOrEqual(ROUNDS * BATCH * (WORKERS + WAITING));
  },
  TIMEOUT_MS,
);
