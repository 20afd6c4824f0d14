import { captureCapabilities, consumeOf, selectsChangedTables } from "@mqb/cdc";
import { defineEndpoint } from "@mqb/sdk";
import { slotFor, sqlErrors } from "@mqb/sql";
import { checkCdc } from "./check.ts";
import { checkpointCdc } from "./checkpoint.ts";
import { type CdcConfig, cdcSchema } from "./config.ts";
import { openCdc, pinCdc } from "./open/open.ts";
import { probeCdc } from "./probe.ts";

export const postgresCdc = defineEndpoint<CdcConfig>({
  description: "Changes of PostgreSQL tables from a replication slot, optionally after a snapshot of their rows",
  schema: cdcSchema,
  aliases: ["postgres-cdc"],
  input: {
    capabilities: captureCapabilities,
    hints(config) {
      if (config.temporary_slot) return { ephemeralSetting: "temporary_slot" };
      // The slot excludes a second reader only while it streams, so reading the tables needs the lease in the store.
      const consume = consumeOf(config);
      const isExclusive = consume === "capture_new" || (consume !== "snapshot" && config.checkpoint_store != null);
      return isExclusive ? { scaling: "standby" } : {};
    },
    readOnly: true,
    open: openCdc,
  },
  check: checkCdc,
  checkpoint: checkpointCdc,
  pin: pinCdc,
  probe: probeCdc,
  resumesByDefault: (written) => selectsChangedTables(written) && written["temporary_slot"] !== true,
  resume(written, id, store) {
    if (written["temporary_slot"] === true)
      throw sqlErrors.RESUME({ reason: "temporary_slot: true stores no position" });
    if (id === undefined) return written;
    if (!selectsChangedTables(written)) return { slot_name: slotFor(id), cursor_id: id, ...written };
    return { slot_name: slotFor(id), ...(store !== undefined && { checkpoint_store: store }), ...written };
  },
});
