import {
  captureCapabilities,
  captureCopy,
  captureTraits,
  consumeOf,
  OptionReport,
  selectsChangedTables,
} from "@mqb/cdc";
import { checkTls } from "@mqb/net";
import { type Diagnostic, defineEndpoint } from "@mqb/sdk";
import { isRoutePosition, type RawConfig } from "@mqb/sdk/commands";
import {
  captureIdentity,
  DEFAULT_SLOT,
  invalidConfig,
  slotEffect,
  slotFor,
  TablePatterns,
  withStandardFormat,
} from "@mqb/sql/unstable";
import { parseAddress } from "../client/url.ts";
import { openBacklog } from "./backlog.ts";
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
      if (consume === "capture_new") return { scaling: "standby" };

      const { checkpoint_store: checkpointStore } = config;
      return consume === "snapshot" || checkpointStore == null ? {} : { scaling: "standby", checkpointStore };
    },
    readOnly: true,
    open: openCdc,
  },
  check: checkCdc,
  pin: pinCdc,
  openBacklog,
  commands: {
    identity: captureIdentity,
    restartWarning({ consume, temporary_slot: isTemporary }) {
      if (consume === "snapshot")
        return "a snapshot has no position, so each start reads all rows again; to follow the changes, write postgres-cdc:// without consume";
      return isTemporary === true
        ? "a temporary slot misses the changes that are made while the route is stopped; remove temporary_slot"
        : undefined;
    },
    examples: [
      {
        description: "Apply the changes since the last run to a copy",
        command: 'mqb copy "$PG_CDC?tables=orders" sqlite://replica.db --drain',
      },
      {
        description: "Copy all tables once",
        command: 'mqb copy "$PG_CDC?tables=public.*&consume=snapshot" sqlite://snapshot.db',
      },
    ],
    traits: (written) => captureTraits(written, "postgres.table"),
    copy: { source: (written, request) => captureCopy(withStandardFormat(written), request, effectOf(written)) },
    checkpoint: checkpointCdc,
    probe: probeCdc,
    resumesByDefault: (written) => selectsChangedTables(written) && written["temporary_slot"] !== true,
    resume(written, id, store) {
      if (written["temporary_slot"] === true)
        throw invalidConfig("this source cannot resume: temporary_slot: true stores no position");
      if (id === undefined) return written;
      const needsStore = selectsChangedTables(written) || isRoutePosition(id);
      if (!needsStore) return { slot_name: slotFor(id), ...written };
      return { slot_name: slotFor(id), ...(store !== undefined && { checkpoint_store: store }), ...written };
    },
  },
});

function effectOf(config: RawConfig): string {
  const slot = String(config["slot_name"] ?? DEFAULT_SLOT);
  if (config["temporary_slot"] === true) return `uses the replication slot ${slot}, and drops it when it stops`;
  if (config["publication"] == null) return slotEffect(slot, slot);
  return slotEffect(slot, config["create_publication"] === true ? String(config["publication"]) : undefined);
}

/** Finds invalid combinations of options, and options that have no effect. */
export function checkCdc(config: CdcConfig): Diagnostic[] {
  const report = new OptionReport(config);
  report.invalid("url", urlProblem(config.url));
  report.diagnostics.push(...checkTls(config.tls ?? undefined, ["tls"], "client"));
  checkTables(config, report);
  checkPosition(config, report);
  report.unused(["slot_name", "create_slot", "temporary_slot", "status_interval_ms", "old_values"]);
  return report.diagnostics;
}

function checkTables(config: CdcConfig, report: OptionReport<CdcConfig>): void {
  const consume = consumeOf(config);
  if (config.tables == null && config.publication == null)
    report.invalid("publication", "set publication, or tables such as public.*");

  if (config.tables != null) {
    report.invalid("tables", TablePatterns.validate(config.tables));
    if (config.publication != null && consume !== "mirror")
      report.invalid("publication", "it can be combined with tables only with consume: mirror");
  }

  if (config.tables != null || consume === "mirror") {
    const setting = config.tables == null ? "consume: mirror" : "tables";
    if (config.create_publication)
      report.invalid(
        "create_publication",
        `it cannot be combined with ${setting}`,
        "set only tables, for which mqb maintains its own publications, or name a publication that exists",
      );
    if (config.slot_name == null && consume !== "snapshot")
      report.invalid("slot_name", `${setting} requires a slot name that no other route uses`);
  }

  if (config.publication_tables?.length && !config.create_publication)
    report.invalid("publication_tables", "it requires create_publication: true");
  for (const table of config.publication_tables ?? [])
    if (!/^[^.]+(?:\.[^.]+)?$/.test(table))
      report.invalid("publication_tables", `"${table}" is not a table name; use name or schema.name`);
}

function checkPosition(config: CdcConfig, report: OptionReport<CdcConfig>): void {
  const consume = consumeOf(config);
  const readsRowsFirst = consume === "capture_all" || consume === "mirror";
  if (config.temporary_slot && (readsRowsFirst || (consume === "capture_new" && config.create_slot === false))) {
    const setting = readsRowsFirst ? `consume: ${consume}` : "create_slot: false";
    const reason = `true cannot be used with ${setting}: a restart would find no slot and miss changes`;
    report.invalid("temporary_slot", reason, "set temporary_slot: false");
  }
  if (config.checkpoint_store != null) return;

  if (consume === "mirror") {
    const reason = "a mirror requires checkpoint_store, because the slot does not record which tables were copied";
    const hint = "set checkpoint_store=position.json on the source";
    report.reject("checkpoint_store", invalidConfig(reason, { hint }));
    return;
  }
  if (config.cursor_id != null)
    report.noEffect(
      "cursor_id",
      "`cursor_id` has no effect without `checkpoint_store`: only the slot stores the position",
      "set checkpoint_store, or remove cursor_id",
    );
  if (consume === "capture_all")
    report.diagnostics.push({
      level: "note",
      path: ["consume"],
      code: "MQB_POSTGRES_PROGRESS_NOT_STORED",
      message: "the snapshot progress is not stored, so every start reads all tables again",
      hint: "set checkpoint_store",
    });
}

function urlProblem(url: string): string | undefined {
  const address = parseAddress(url);
  if (typeof address === "string") return address;
  if (!/^postgres(?:ql)?:/i.test(url)) return "it must start with postgres://";
  return address.username === undefined ? "it has no user; use postgres://user@host:port/database" : undefined;
}
