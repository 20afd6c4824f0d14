/**
 * The record that a route without `checkpoint_store` has read a slot, so that the loss of the slot is an error. It is in the
 * route's folder, and only its existence matters. The slot remains the only position, so replicas can share the record.
 * @module
 */

import { hash } from "node:crypto";
import { ChangeCheckpoint } from "@mqb/cdc";
import { type CheckpointContext, codeOf, describeError, type OpenContext, sessionKey } from "@mqb/sdk";
import { rethrowFormatError, routeFolder } from "@mqb/sdk/unstable";
import { databaseLocation } from "@mqb/sql/unstable";
import { fileStore, stateErrors } from "@mqb/state";
import { dialect } from "../../dialect/dialect.ts";
import { type CdcConfig, slotOf } from "../config.ts";
import { parseLsn } from "../server/lsn.ts";
import { sourceOf } from "./resources.ts";

const WARNED = sessionKey("slot record warning");

/** Whether an earlier run of the route has read its slot. */
export async function hasUsedSlot(config: CdcConfig, context: OpenContext): Promise<boolean> {
  return (await ifAvailable(config, context, (record) => record.readPosition(parseLsn))) !== undefined;
}

/** Call it before the first change is read. */
export async function recordUsedSlot(
  config: CdcConfig,
  context: OpenContext,
  lsn: string,
  server: string,
): Promise<void> {
  await ifAvailable(config, context, async (record) => {
    if (!(await record.readPosition(parseLsn))) await record.writePosition(lsn, server);
  });
}

/** Lets the next start create the slot again. */
export function forgetUsedSlot(config: CdcConfig, context: CheckpointContext): Promise<void> {
  return withRecord(config, context, (record) => record.clear());
}

/** Returns `undefined` if the source needs no record, or its folder is read-only. */
async function ifAvailable<T>(
  config: CdcConfig,
  context: OpenContext,
  work: (record: ChangeCheckpoint) => Promise<T>,
): Promise<T | undefined> {
  const { route, routeInput, isCopy, readOnly, session, log } = context;
  if (!routeInput || isCopy || readOnly) return undefined;
  if (config.checkpoint_store != null || config.temporary_slot || config.create_slot === false) return undefined;

  try {
    return await withRecord(config, context, work);
  } catch (error) {
    rethrowFormatError(error);
    // A damaged record may be that of a lost slot.
    if (codeOf(error) === stateErrors.CORRUPT.code) throw error;
    if (session.first(WARNED))
      log.warn(`cannot keep ${pathOf(route)}: ${describeError(error)}`, {
        hint: "set create_slot: false, so that a lost slot is an error without that file",
      });
    return undefined;
  }
}

async function withRecord<T>(
  config: CdcConfig,
  context: CheckpointContext,
  work: (record: ChangeCheckpoint) => Promise<T>,
): Promise<T> {
  // A route that is pointed at another database has not lost a slot there.
  const location = databaseLocation(config.url, dialect, context.baseDir);
  const id = slotOf(config);
  const key = `postgres_cdc:${id}:${hash("sha256", location).slice(0, 8)}`;

  // The configuration names no store, so the plugin that provides `file:` may not be loaded.
  const { log, clock, baseDir, assertWritable } = context;
  const openStore = async (url: string) =>
    await fileStore.open(url, { log, clock, baseDir, assertWritable, local: (_, create) => create() });
  const setup = { store: pathOf(context.route), id, key, source: sourceOf(config) };
  const record = await ChangeCheckpoint.open(setup, { clock, baseDir, openStore });
  try {
    return await work(record);
  } finally {
    await record.close();
  }
}

function pathOf(route: string): string {
  return `${routeFolder(route)}/slots.json`;
}
