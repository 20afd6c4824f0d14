import { captureCapabilities, consumeOf, selectsChangedTables } from "@mqb/cdc";
import { defineEndpoint } from "@mqb/sdk";
import { checkCdc } from "./check.ts";
import { checkpointCdc } from "./checkpoint.ts";
import { type CdcConfig, cdcSchema } from "./config.ts";
import { openCdc, pinCdc } from "./open.ts";
import { probeCdc } from "./probe.ts";

export const mysqlCdc = defineEndpoint<CdcConfig>({
  description: "Changes of MySQL and MariaDB tables from the binary log, optionally after a snapshot of their rows",
  schema: cdcSchema,
  aliases: ["mysql-cdc"],
  input: {
    capabilities: captureCapabilities,
    hints: (config) => (consumeOf(config) === "snapshot" ? {} : { scaling: "standby" }),
    readOnly: true,
    open: openCdc,
  },
  check: checkCdc,
  checkpoint: checkpointCdc,
  pin: pinCdc,
  probe: probeCdc,
  resumesByDefault: selectsChangedTables,
  resume: (written, id, store) =>
    id === undefined ? written : { cursor_id: id, ...(store !== undefined && { checkpoint_store: store }), ...written },
});
