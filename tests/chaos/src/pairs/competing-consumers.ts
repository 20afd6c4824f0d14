import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type RunningProcess, runProcess } from "@mqb/testkit";
import type { TestContext } from "./pair.ts";

const CLI = fileURLToPath(new URL("../../../../apps/cli/dist/mqb.cjs", import.meta.url));
const BATCH = 64;
/** Batches that one process may have in flight when it is killed. */
const IN_FLIGHT = 1 + 2;

interface CompetingConsumersSetup {
  readonly count: number;
  readonly plugins: readonly string[];
  readonly input: object;
  readonly output: object;
}

interface CompetingConsumers {
  /** Kills and restarts the next process. */
  restartNext(): Promise<void>;
  /** Duplicates that their restarts and reconnects may have caused. */
  maxDuplicates(): number;
}

/** Additional mqb processes with the same source and sink. */
export function competingConsumers(
  { count, plugins, input, output }: CompetingConsumersSetup,
  context: TestContext,
): CompetingConsumers {
  const config = join(context.directory, "competitor.json");
  const route = { concurrency: 1, batch_size: BATCH, commit_concurrency_limit: 2, reconnect_interval_ms: 100 };
  writeFileSync(config, JSON.stringify({ plugins, routes: { competitor: { ...route, input, output } } }));
  const args = [CLI, "run", "-c", config, "--no-metrics", "--no-ui"];
  const start = (): RunningProcess => runProcess({ args, cwd: context.directory, env: { NO_COLOR: "1" } });
  const running = Array.from({ length: count }, start);
  let restarts = 0;
  let reconnects = 0;
  const end = async (child: RunningProcess): Promise<void> => {
    await child.kill("SIGKILL");
    reconnects += `${child.stdout}${child.stderr}`.match(/; retrying/g)?.length ?? 0;
  };
  context.defer(() => Promise.all(running.map(end)));
  const now = (): number =>
    running.reduce((sum, child) => sum + (`${child.stdout}${child.stderr}`.match(/; retrying/g)?.length ?? 0), 0);
  return {
    async restartNext() {
      const at = restarts++ % count;
      await end(running[at]!);
      running[at] = start();
    },
    maxDuplicates: () => (restarts + reconnects + now()) * IN_FLIGHT * BATCH,
  };
}
