import { createBridge } from "@mqb/core";
import { silentLogger, systemClock } from "@mqb/sdk";
import { switchOver } from "@mqb/verify";
import { drain, registry } from "../../../sql/test/databases.ts";
import type { createMirror } from "../../../sql/test/mirror.ts";

/**
 * Switches a mirror over in this process.
 * @param afterCatchUp Runs before the tables are compared.
 */
export function switchMirror(
  { route }: Pick<Awaited<ReturnType<typeof createMirror>>, "route">,
  afterCatchUp?: () => Promise<unknown>,
  allowIncomplete = false,
): ReturnType<typeof switchOver> {
  return switchOver({
    source: Object.values(route.input)[0]!,
    target: route.output.sqlx,
    route: "copy",
    openStore: createBridge({ registry }).openStore,
    service: registry.service,
    clock: systemClock,
    log: silentLogger,
    baseDir: ".",
    signal: new AbortController().signal,
    quietMs: 0,
    allowIncomplete,
    async catchUp() {
      await drain(route);
      await afterCatchUp?.();
    },
  });
}
