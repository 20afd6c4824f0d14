import { silentLogger } from "@mqb/sdk";
import { verifyTables } from "@mqb/verify";
import { registry } from "../../../sql/test/databases.ts";
import type { createMirror } from "../../../sql/test/mirror.ts";

/** Compares a mirror's tables in this process. */
export function verifyMirror(
  { route }: Pick<Awaited<ReturnType<typeof createMirror>>, "route">,
  tables = "*",
): ReturnType<typeof verifyTables> {
  return verifyTables({
    source: Object.values(route.input)[0]!,
    target: route.output.sqlx,
    tables: tables.split(","),
    maxExamples: 10,
    service: registry.service,
    baseDir: ".",
    log: silentLogger,
    signal: new AbortController().signal,
  });
}
