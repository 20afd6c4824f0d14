import { consumeOf } from "@mqb/cdc";
import type { ProbeContext, ProbeResult } from "@mqb/sdk";
import { failedProbe, sourceTableName } from "@mqb/sql";
import { rawRows } from "../client/query.ts";
import { target as targetOf } from "../client/url.ts";
import { type CdcConfig, slotOf } from "./config.ts";
import { findPublication, findSlot } from "./server/catalog.ts";
import { connect, disconnect } from "./server/connection.ts";
import { findSelectedTables } from "./server/selected-tables.ts";
import { CURRENT_LSN, checkServer } from "./server/server.ts";
import { checkSlot } from "./server/slot.ts";

/** Checks the connection, the server's settings, the privileges, the publication and the slot. */
export async function probeCdc(config: CdcConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const target = targetOf(config.url);
  const results: ProbeResult[] = [];
  const reportFailure = (check: string, error: unknown): void => {
    context.signal.throwIfAborted();
    results.push(failedProbe(check, error));
  };
  let client: Awaited<ReturnType<typeof connect>>;
  try {
    client = await connect(config, context, false);
  } catch (error) {
    reportFailure("reachable", error);
    return results;
  }
  const usesSlot = consumeOf(config) !== "snapshot";
  try {
    const [row] = await rawRows(client, "SELECT extract(epoch FROM clock_timestamp()) * 1000");
    results.push({
      check: "reachable",
      ok: true,
      detail: `connected to ${target}`,
      serverTime: Math.round(Number(row![0])),
    });
    if (usesSlot) {
      await checkServer(client, target).then(
        () => results.push({ check: "settings", ok: true, detail: "wal_level is logical" }),
        (error) => reportFailure("settings", error),
      );
      await connect(config, context, true).then(
        async (replication) => {
          await disconnect(replication);
          results.push({ check: "privileges", ok: true, detail: "the user has the REPLICATION attribute" });
        },
        (error) => reportFailure("privileges", error),
      );
    }
    if (config.publication == null) await probeTables(client, config, results);
    else await probePublication(client, config.publication, config, results);
    if (usesSlot) await probeSlot(client, config, target, results, reportFailure);
  } catch (error) {
    reportFailure("readable", error);
  } finally {
    await disconnect(client);
  }
  return results;
}

type Client = Awaited<ReturnType<typeof connect>>;
type ReportFailure = (check: string, error: unknown) => void;

async function probeTables(client: Client, config: CdcConfig, results: ProbeResult[]): Promise<void> {
  const { tables, unmatched } = await findSelectedTables(client, config);
  if (unmatched.length > 0)
    results.push({ check: "exists", ok: false, detail: `no table matches ${unmatched.join(", ")}` });
  else results.push({ check: "exists", ok: true, detail: `${tables.length} tables are selected` });
  const withoutIdentity = tables.filter(({ lacksIdentity }) => lacksIdentity).map(sourceTableName);
  if (withoutIdentity.length > 0)
    results.push({
      check: "identity",
      ok: true,
      detail: `only inserts are published for ${withoutIdentity.join(", ")}`,
    });
}

async function probePublication(
  client: Client,
  name: string,
  config: CdcConfig,
  results: ProbeResult[],
): Promise<void> {
  const publication = await findPublication(client, name);
  if (!publication) {
    const detail = `there is no publication "${name}"`;
    if (config.create_publication) results.push({ check: "exists", ok: true, detail: `${detail}; it will be created` });
    else results.push({ check: "exists", ok: false, detail, hint: "create it, or set create_publication: true" });
    return;
  }
  const { tables } = publication;
  results.push({ check: "exists", ok: true, detail: `publication "${name}" has ${tables.length} tables` });
  const withoutIdentity = tables.filter(({ lacksIdentity }) => lacksIdentity);
  if (withoutIdentity.length > 0)
    results.push({
      check: "identity",
      ok: false,
      detail: `no primary key and no replica identity: ${withoutIdentity.map(sourceTableName).join(", ")}`,
      hint: "PostgreSQL rejects UPDATE and DELETE on published tables without one: add a primary key, or ALTER TABLE … REPLICA IDENTITY FULL",
    });
}

async function probeSlot(
  client: Client,
  config: CdcConfig,
  target: string,
  results: ProbeResult[],
  reportFailure: ReportFailure,
): Promise<void> {
  const name = slotOf(config);
  const slot = await findSlot(client, name);
  const identity = `${target} slot ${name}`;
  if (!slot) {
    const detail = `there is no replication slot "${name}"`;
    if (config.create_slot !== false)
      results.push({ check: "slot", ok: true, detail: `${detail}; it will be created`, identity });
    else results.push({ check: "slot", ok: false, detail, hint: "create it, or set create_slot: true", identity });
    return;
  }
  try {
    await checkSlot(client, slot, config, target);
    const [row] = await rawRows(
      client,
      `SELECT pg_wal_lsn_diff(${CURRENT_LSN}, confirmed_flush_lsn)::text FROM pg_replication_slots WHERE slot_name = $1`,
      [name],
    );
    const reader = slot.activePid === undefined ? "it is inactive" : `process ${slot.activePid} is reading it`;
    const detail = `slot "${name}" is ${row?.[0] ?? "?"} bytes behind the server; ${reader}`;
    results.push({ check: "slot", ok: true, detail, identity });
  } catch (error) {
    reportFailure("slot", error);
  }
}
