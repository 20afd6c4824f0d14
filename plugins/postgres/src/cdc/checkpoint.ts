import { type ChangeCheckpoint, checkpointValue, consumeOf } from "@mqb/cdc";
import type { Checkpoint, CheckpointContext } from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk/unstable";
import type pg from "pg";
import { rawRows } from "../client/query.ts";
import { target as targetOf } from "../client/url.ts";
import { type CdcConfig, slotOf } from "./config.ts";
import { openCheckpoint, sourceOf } from "./open/resources.ts";
import { forgetUsedSlot } from "./open/used-slot.ts";
import { findSlot } from "./server/catalog.ts";
import { classifyCdcError } from "./server/classify.ts";
import { connect, disconnect } from "./server/connection.ts";
import { formatLsn, parseLsn } from "./server/lsn.ts";
import { identifyServer } from "./server/server.ts";

/** The position of the slot and its copy in `checkpoint_store`. A slot cannot move backward. */
export function checkpointCdc(config: CdcConfig, context: CheckpointContext): Checkpoint | undefined {
  if (consumeOf(config) === "snapshot" && config.checkpoint_store == null) return undefined;
  const slot = slotOf(config);
  const target = targetOf(config.url);
  const id = config.cursor_id ?? slot;
  let opened: Promise<ChangeCheckpoint | undefined> | undefined;
  const checkpoint = (): Promise<ChangeCheckpoint | undefined> => (opened ??= openCheckpoint(config, context));
  const withClient = async <T>(replication: boolean, work: (client: pg.Client) => Promise<T>): Promise<T> => {
    const signal = new AbortController().signal;
    const client = await connect(config, { path: "input.postgres_cdc", baseDir: context.baseDir, signal }, replication);
    try {
      return await work(client);
    } catch (error) {
      throw classifyCdcError(error, target, slot);
    } finally {
      await disconnect(client);
    }
  };
  const slotLsn = async (): Promise<bigint | undefined> =>
    parseLsn((await withClient(false, (client) => findSlot(client, slot)))?.confirmed ?? "");
  const server = (): Promise<string> => withClient(true, (client) => identifyServer(client, target));
  return {
    source: sourceOf(config),
    async read() {
      const stored = await (await checkpoint())?.readPosition(parseLsn);
      const confirmed = await slotLsn();
      const isSameServer = stored?.server === undefined || stored.server === (await server());
      if (stored && isSameServer && (confirmed === undefined || stored.value >= confirmed))
        return checkpointValue(formatLsn(stored.value), stored);
      return confirmed === undefined ? undefined : { value: formatLsn(confirmed) };
    },
    async write(value) {
      const lsn = parseLsn(value);
      if (lsn === undefined) throw checkpointErrors.INVALID({ id, reason: `"${value}" is not a log position (X/Y)` });
      const confirmed = await slotLsn();
      if (confirmed !== undefined && lsn < confirmed)
        throw checkpointErrors.INVALID({
          id,
          reason: `the slot "${slot}" is at ${formatLsn(confirmed)} and cannot move back to ${value}`,
        });
      if (confirmed !== undefined)
        await withClient(false, (client) =>
          rawRows(client, "SELECT pg_replication_slot_advance($1, $2::pg_lsn)", [slot, formatLsn(lsn)]),
        );
      await (await checkpoint())?.writePosition(formatLsn(lsn), await server());
    },
    async clear() {
      const stored = await checkpoint();
      if (stored) return stored.clear();
      if ((await slotLsn()) === undefined) return forgetUsedSlot(config, context);
      const reason = `the position is stored in the slot "${slot}", which cannot move back; to start over, drop the slot and reset again`;
      throw checkpointErrors.INVALID({ id, reason });
    },
    async close() {
      await (await opened)?.close();
    },
  };
}
