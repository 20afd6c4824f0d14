import { fileURLToPath } from "node:url";
import { runProcess } from "@mqb/testkit";
import { runCommand, userEnvironment } from "../../../apps/cli/test/support/command.ts";
import type { Database } from "./databases.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** For a copy that creates a replication slot, which waits for the open transactions of all tests on the server. */
export const WAIT_FOR_SLOT = "--startup-timeout=120";

/** Starts the built CLI with the plugins of this checkout. */
export function startCli(home: string, ...args: string[]): ReturnType<typeof runProcess> {
  return runProcess({ args: [`${ROOT}/apps/cli/dist/mqb.cjs`, ...args], cwd: home, env: userEnvironment(home) });
}

/** Runs a command to its end, in this process if possible. */
export function runCli(home: string, ...args: string[]): ReturnType<typeof runCommand> {
  return runCommand(args, { cwd: home, env: userEnvironment(home) });
}

/** The schema of a database's tables: `public`, or the MySQL database. */
export const schemaOf = ({ url, name }: Database): string => (url.startsWith("postgres") ? "public" : name);

/** The source argument of a mirror of all tables. */
export function mirrorUri(source: Database): string {
  return `${source.url.replace(/^(\w+):/, "$1-cdc:")}?tables=${schemaOf(source)}.*`;
}
