import { consumeOf } from "@mqb/cdc";
import type { OpenContext } from "@mqb/sdk";
import type { BacklogProbe } from "@mqb/sdk/unstable";
import { rawRows } from "../client/query.ts";
import { type CdcConfig, slotOf } from "./config.ts";
import { connect, disconnect } from "./server/connection.ts";
import { CURRENT_LSN } from "./server/server.ts";

const SLOT_DISTANCES = `SELECT ${CURRENT_LSN} - confirmed_flush_lsn, ${CURRENT_LSN} - restart_lsn FROM pg_replication_slots WHERE slot_name = $1`;

/** Measures the WAL after the slot's confirmed position, and the WAL that the slot retains. */
export async function openBacklog(config: CdcConfig, context: OpenContext): Promise<BacklogProbe | undefined> {
  if (consumeOf(config) === "snapshot") return undefined;
  const client = await connect(config, context, false);
  return {
    async measure() {
      const [row] = await rawRows(client, SLOT_DISTANCES, [slotOf(config)]);
      // A slot that is being created or was invalidated lacks one of its positions.
      const [bytes, retainedBytes] = (row ?? []).map((text) => (text === null ? undefined : Math.max(0, Number(text))));
      return row && { bytes, retainedBytes };
    },
    close: () => disconnect(client),
  };
}
