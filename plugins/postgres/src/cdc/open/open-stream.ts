import { ACKED, type ChangeFilter, type StreamConsumer } from "@mqb/cdc";
import { logStart, sessionKey } from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk/unstable";
import { quoteIdentifier } from "@mqb/sql/unstable";
import type pg from "pg";
import { errors } from "../../errors.ts";
import { publicationsOf } from "../config.ts";
import { needsCatalog } from "../decode/decoder.ts";
import type { RelationMessage } from "../decode/relation.ts";
import type { RepeatedMoves } from "../decode/repeated-moves.ts";
import { primaryKeyOf, type SlotState, versionOf } from "../server/catalog.ts";
import { formatLsn, METADATA_NAMES, parseLsn } from "../server/lsn.ts";
import { currentPosition, endOfLog, identifyServer, senderTimeout } from "../server/server.ts";
import { copySlot, existingSlot } from "../server/slot.ts";
import { heartbeatOf } from "../stream/keep-alive.ts";
import { SlotReader, type SlotReaderSetup } from "../stream/slot-reader.ts";
import { createMainSlot, recordSender, terminateOwnSender } from "./open-slot.ts";
import type { Resources } from "./resources.ts";
import { recordUsedSlot } from "./used-slot.ts";

/** The server that the positions in the session belong to. */
export const SERVER = sessionKey<string>("server");

interface StreamOptions {
  /** A snapshot relies on the slot, so a missing one must not be created. */
  readonly requiresSlot: boolean;
  readonly skips?: ChangeFilter;
  readonly moves?: RepeatedMoves | undefined;
  /** Called for each Relation message of a mirror. Returns it, and any other relation that it changes. */
  readonly onRelation?: (relation: RelationMessage) => Promise<readonly RelationMessage[]>;
}

export async function openStream(
  resources: Resources,
  admin: pg.Client,
  { requiresSlot, skips, moves, onRelation }: StreamOptions,
): Promise<StreamConsumer> {
  const { config, context, target, slot } = resources;
  const found = await existingSlot(admin, config, target);
  if (!found && requiresSlot) throw errors.SLOT_DROPPED({ slot, target });
  if (found) await terminateOwnSender(resources, admin, found.activePid);
  else await createMainSlot(resources, false);
  resources.firstStart.keep();
  const client = await resources.connect(true);
  const server = await identifyServer(client, target);
  const position = await positionOf(resources, admin, found, server);
  await recordUsedSlot(config, context, formatLsn(position), server);
  // Streaming would occupy and advance the route's slot, so a dry run reads a copy that ends with its connection.
  const streamed = context.readOnly ? await copySlot(client, slot, target) : slot;
  await recordSender(resources, client);
  const [version, timeoutMs] = [await versionOf(admin), await senderTimeout(admin)];
  const end = context.drain ? await endOfLog(admin) : undefined;
  const isMirror = resources.consume === "mirror";
  const setup: SlotReaderSetup = {
    client,
    command: commandOf(config, streamed, position, version),
    slot,
    publication: publicationsOf(config)[0],
    isMirror,
    moves,
    target,
    ...heartbeatOf(config.status_interval_ms, timeoutMs),
    splitsKeyChange: config.split_key_change === true,
    clock: context.clock,
    session: context.session,
    isTemporary: config.temporary_slot === true && !context.readOnly,
    log: context.log,
    serverEnd: () => resources.withConnection(currentPosition),
    // A slot that is ahead of a mirror's checkpoint then proves that changes are missing.
    stored: isMirror && !context.readOnly ? () => resources.storedPosition : undefined,
    types: resources.types,
    async queryCatalog(table) {
      const withKey = async (other: pg.Client): Promise<RelationMessage> => {
        await resources.loadTypes(other, [table]);
        return { ...table, primaryKey: await primaryKeyOf(other, table.oid, isMirror) };
      };
      const relation = needsCatalog(table, resources.types) ? await resources.catalog.use(withKey) : table;
      return (await onRelation?.(relation)) ?? [relation];
    },
  };
  const options = { position, end, names: METADATA_NAMES, server, skips };
  const consumer = await resources.stream(options, (host) => new SlotReader(setup, host));
  resources.transfer(client);
  return consumer;
}

function commandOf(config: Resources["config"], slot: string, position: bigint, version: number): string {
  // Streaming of in-progress transactions spares the server from buffering them until they commit.
  const protocol = version >= 140_000 ? "proto_version '2', streaming 'on'" : "proto_version '1'";
  const publication = publicationsOf(config)
    .map((name) => quoteIdentifier(name!))
    .join()
    .replaceAll("'", "''");
  return `START_REPLICATION SLOT ${quoteIdentifier(slot)} LOGICAL ${formatLsn(position)} (${protocol}, publication_names '${publication}')`;
}

/** The most advanced known position. The server cannot resend changes before the position of the slot. */
async function positionOf(
  resources: Resources,
  admin: pg.Client,
  slot: SlotState | undefined,
  server: string,
): Promise<bigint> {
  const { config, context, target, slot: name, checkpoint } = resources;
  const { session, log } = context;
  const before = session.get(SERVER);
  session.set(SERVER, server);
  const stored = await checkpoint?.readPosition(parseLsn);
  const isForeign = stored?.server !== undefined && stored.server !== server;
  if (isForeign || (before !== undefined && before !== server)) {
    log.warn(
      `${target} is a different server or was restored: continuing from the position of the slot "${name}", so changes may be redelivered`,
    );
    resources.forgetAcks();
  }
  const candidates = [
    slot?.confirmed == null ? undefined : parseLsn(slot.confirmed),
    session.get(ACKED),
    isForeign ? undefined : stored?.value,
  ];
  let position = 0n;
  for (const lsn of candidates) if (lsn !== undefined && lsn > position) position = lsn;
  logStart(context, `replication slot ${name}`, `after ${formatLsn(position)}`, "");
  const end = await currentPosition(admin);
  if (position > end) {
    const reason = `its position ${formatLsn(position)} belongs to another server: the log of ${target} ends at ${formatLsn(end)}`;
    throw checkpointErrors.INVALID({ id: config.cursor_id ?? name, reason });
  }
  return position;
}
