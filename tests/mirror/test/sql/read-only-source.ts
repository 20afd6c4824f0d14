import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createBridge } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { recordingLogger } from "@mqb/testkit";
import pg from "pg";
import { onTestFinished } from "vitest";
import { registry, type Server, serverUrl } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

export const TIMEOUT = { timeout: 300_000 };
export const POLL = { timeout: 120_000 };

const RECIPE = readFileSync(new URL("../../../../docs/copy/mirror-a-database.md", import.meta.url), "utf8");

/** Returns the statements of the recipe's SQL block that starts with `comment`, for the user `name`. */
export function recipeStatements(comment: string, name: string): string[] {
  const start = RECIPE.indexOf(`-- ${comment}`);
  const block = RECIPE.slice(start, RECIPE.indexOf("```", start));
  const lines = block.split("\n").filter((line) => line !== "" && !line.startsWith("--"));
  return lines.map((line) => line.replaceAll("replicator", name));
}

export function uniqueUser(): string {
  return `mqb_user_${randomUUID().slice(-12)}`;
}

export function withUser(url: string, username: string): string {
  return Object.assign(new URL(url), { username, password: "secret" }).href;
}

/** Call it before the databases are created, so that they are dropped first. */
export function dropRoleLater(server: Server, role: string): void {
  onTestFinished(async () => {
    const admin = new pg.Client(serverUrl(server));
    await admin.connect();
    try {
      await admin.query(`DROP ROLE IF EXISTS ${role}`);
    } finally {
      await admin.end();
    }
  });
}

/** A mirror over the publication `dba`, which `statements` create, as a role with the recipe's grants. */
export async function createReadOnlyMirror(server: Server, options: object, ...statements: string[]) {
  const role = uniqueUser();
  dropRoleLater(server, role);
  const grants = recipeStatements("PostgreSQL", role).filter((line) => !line.startsWith("CREATE PUBLICATION"));
  const mirror = await createMirror(server, "postgres", ...statements, ...grants);

  const input = mirror.route.input.postgres_cdc!;
  const url = withUser(mirror.source.url, role);
  Object.assign(input, { url, tables: undefined, publication: "dba", consume: "mirror" }, options);
  return { ...mirror, input, role };
}

/** Creates a route that is stopped when the test ends. */
export function prepareRoute(config: object) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  const route = bridge.route("copy", { startup_timeout_ms: 120_000, ...config });
  return { route, warnings: () => log.entries.flatMap(({ level, message }) => (level === "warn" ? message : [])) };
}

/** Drains a route. `error` is its failure with the hint, or an empty string. */
export async function tryDrain(config: object): Promise<{ readonly error: string; readonly warnings: string }> {
  const { route, warnings } = prepareRoute({ ...config, exit_on_empty: true });
  await route.start().catch(() => {});
  const { error } = await route.done;
  const hint = (error as { readonly hint?: string } | undefined)?.hint;
  return { error: error === undefined ? "" : `${describeError(error)}; ${hint}`, warnings: warnings().join("\n") };
}
