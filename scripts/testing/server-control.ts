import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { aroundAll } from "vitest";

const SERVICES = fileURLToPath(new URL("../services", import.meta.url));
/** `scripts/services lock` has its own timeout. */
const NO_TIMEOUT = 0;

/** Runs a command of `scripts/services`, such as `restart`. Rejects if it fails. */
export async function services(command: string, ...servers: readonly string[]): Promise<void> {
  await promisify(execFile)(SERVICES, [command, ...servers], { env: { MQB_SERVICES_WAIT: "120", ...process.env } });
}

/**
 * Reserves a spare server for the current test file or `describe` block, and starts it if necessary. Other files that lock
 * it wait. The lock covers tests and hooks, but not the code that runs while the file loads.
 *
 * @returns `restart` and `kill` for a conformance fixture. Both resolve when the server is up again.
 */
export function lockServer(name: `${string}-spare`): { restart: () => Promise<void>; kill: () => Promise<void> } {
  aroundAll(async (runSuite) => {
    const holder = spawn(SERVICES, ["lock", name], { stdio: ["pipe", "pipe", "inherit"] });
    await Promise.race([once(holder.stdout, "data"), once(holder, "close")]);
    if (holder.exitCode !== null) throw new Error(`could not lock ${name}`);

    try {
      // Start the server, because the previous holder may have failed while it was down.
      await services("up", name);
      await runSuite();
    } finally {
      holder.stdin.end();
    }
  }, NO_TIMEOUT);

  return {
    restart: () => services("restart", name),
    async kill() {
      await services("kill", name);
      await services("up", name);
    },
  };
}
