import { consumeOf, type ProbeReport, probeCapture } from "@mqb/cdc";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import { sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../client/query.ts";
import { target as targetOf } from "../client/url.ts";
import { type CdcConfig, slotOf } from "./config.ts";
import { checkExistingPublication } from "./open/existing-publication.ts";
import { findPublication, findSlot } from "./server/catalog.ts";
import { connect, disconnect } from "./server/connection.ts";
import { findSelectedTables } from "./server/selected-tables.ts";
import { CURRENT_LSN, checkServer } from "./server/server.ts";
import { checkSlot } from "./server/slot.ts";

/** Checks the connection, the server's settings, the privileges, the publication and the slot. */
export function probeCdc(config: CdcConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const target = targetOf(config.url);
  const usesSlot = consumeOf(config) !== "snapshot";
  return probeCapture(context, {
    target,
    connect: () => connect(config, context, false),
    async serverTime(client) {
      const [row] = await rawRows(client, "SELECT extract(epoch FROM clock_timestamp()) * 1000");
      return Number(row![0]);
    },
    async inspect(client, report) {
      if (usesSlot) {
        await report.attempt("settings", async () => {
          await checkServer(client, target);
          report.add({ check: "settings", ok: true, detail: "wal_level is logical" });
        });
        await report.attempt("privileges", async () => {
          await disconnect(await connect(config, context, true));
          report.add({ check: "privileges", ok: true, detail: "the user has the REPLICATION attribute" });
        });
      }
      if (config.publication == null || consumeOf(config) === "mirror") await probeTables(client, config, report);
      else await probePublication(client, config.publication, config, report);
      if (usesSlot) await probeSlot(client, config, target, report);
    },
    close: disconnect,
  });
}

async function probeTables(client: pg.Client, config: CdcConfig, report: ProbeReport): Promise<void> {
  const selection = await findSelectedTables(client, config);
  checkExistingPublication(config, selection, targetOf(config.url));

  const { tables, unmatched } = selection;
  if (unmatched.length > 0)
    report.add({ check: "exists", ok: false, detail: `no table matches ${unmatched.join(", ")}` });
  else report.add({ check: "exists", ok: true, detail: `${tables.length} tables are selected` });
  const withoutIdentity = tables.filter(({ lacksIdentity }) => lacksIdentity).map(sourceTableName);
  if (withoutIdentity.length > 0)
    report.add({
      check: "identity",
      ok: true,
      detail: `${selection.published ? "there is no replica identity" : "only inserts are published"} for ${withoutIdentity.join(", ")}`,
    });
}

async function probePublication(
  client: pg.Client,
  name: string,
  config: CdcConfig,
  report: ProbeReport,
): Promise<void> {
  const publication = await findPublication(client, name);
  if (!publication) {
    const detail = `there is no publication "${name}"`;
    if (config.create_publication) report.add({ check: "exists", ok: true, detail: `${detail}; it will be created` });
    else report.add({ check: "exists", ok: false, detail, hint: "create it, or set create_publication: true" });
    return;
  }
  const { tables } = publication;
  report.add({ check: "exists", ok: true, detail: `publication "${name}" has ${tables.length} tables` });
  const withoutIdentity = tables.filter(({ lacksIdentity }) => lacksIdentity);
  if (withoutIdentity.length > 0)
    report.add({
      check: "identity",
      ok: false,
      detail: `no primary key and no replica identity: ${withoutIdentity.map(sourceTableName).join(", ")}`,
      hint: "PostgreSQL rejects UPDATE and DELETE on published tables without one: add a primary key, or ALTER TABLE … REPLICA IDENTITY FULL",
    });
}

async function probeSlot(client: pg.Client, config: CdcConfig, target: string, report: ProbeReport): Promise<void> {
  const name = slotOf(config);
  const slot = await findSlot(client, name);
  const identity = `${target} slot ${name}`;
  if (!slot) {
    const detail = `there is no replication slot "${name}"`;
    if (config.create_slot !== false)
      report.add({ check: "slot", ok: true, detail: `${detail}; it will be created`, identity });
    else report.add({ check: "slot", ok: false, detail, hint: "create it, or set create_slot: true", identity });
    return;
  }
  await report.attempt("slot", async () => {
    await checkSlot(client, slot, config, target);
    const [row] = await rawRows(
      client,
      `SELECT pg_wal_lsn_diff(${CURRENT_LSN}, confirmed_flush_lsn)::text FROM pg_replication_slots WHERE slot_name = $1`,
      [name],
    );
    const reader = slot.activePid === undefined ? "it is inactive" : `process ${slot.activePid} is reading it`;
    const detail = `slot "${name}" is ${row?.[0] ?? "?"} bytes behind the server; ${reader}`;
    report.add({ check: "slot", ok: true, detail, identity });
  });
}
