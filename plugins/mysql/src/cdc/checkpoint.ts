import { type ChangeCheckpoint, checkpointValue } from "@mqb/cdc";
import type { Checkpoint, CheckpointContext } from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk/unstable";
import { parsePosition } from "./binlog-position.ts";
import type { CdcConfig } from "./config.ts";
import { connectCdc, openCheckpoint, sourceOf } from "./resources.ts";
import { checkPosition, checkServer, withSession } from "./server.ts";

/** The stored log position, or `undefined` if the configuration stores none. */
export function checkpointCdc(config: CdcConfig, context: CheckpointContext): Checkpoint | undefined {
  const { checkpoint_store: store, cursor_id: id } = config;
  if (store == null || id == null) return undefined;
  let opened: Promise<ChangeCheckpoint> | undefined;
  const checkpoint = (): Promise<ChangeCheckpoint> => (opened ??= openCheckpoint(config, store, context));
  return {
    source: sourceOf(config),
    async read() {
      const stored = await (await checkpoint()).readPosition(parsePosition);
      return stored && checkpointValue(stored.text, stored);
    },
    async write(value) {
      const parsed = parsePosition(value);
      if (!parsed) throw checkpointErrors.INVALID({ id, reason: `"${value}" is not a log position (file:offset)` });
      const signal = new AbortController().signal;
      const pool = await connectCdc(config, { path: "input.mysql_cdc", baseDir: context.baseDir, signal });
      try {
        const server = await withSession(pool, (session) => checkServer(session, pool.target));
        const problem = await withSession(pool, (session) => checkPosition(session, parsed.base, parsed.position));
        if (problem)
          throw checkpointErrors.INVALID({ id, reason: `${pool.target} has no such position: ${problem.reason}` });
        await (await checkpoint()).endIncarnation();
        await (await checkpoint()).writePosition(value, server.identity);
      } finally {
        await pool.close();
      }
    },
    async clear() {
      await (await checkpoint()).clear();
    },
    async close() {
      await (await opened)?.close();
    },
  };
}
