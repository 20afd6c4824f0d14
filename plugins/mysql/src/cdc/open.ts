import { commitAtOnce, consumeOf, LatestWriter, PhasedConsumer } from "@mqb/cdc";
import type { Consumer, OpenContext } from "@mqb/sdk";
import { errors as commonErrors } from "@mqb/sdk";
import { sourceTableName, type TablePatterns } from "@mqb/sql";
import { errors } from "../errors.ts";
import { formatPosition, parsePosition } from "./binlog-position.ts";
import { unloggedCascades } from "./cascades.ts";
import { committedEnd } from "./committed-end.ts";
import type { CdcConfig } from "./config.ts";
import { openMirror } from "./mirror.ts";
import type { PartialProgress, Progress } from "./positions.ts";
import { connectCdc, Resources } from "./resources.ts";
import { checkServer, type Server } from "./server.ts";
import { openSnapshot } from "./snapshot.ts";
import { ACKED, PARTIAL_TRANSACTION } from "./stream/stream-consumer.ts";
import { describeTables, findSelectedTables, type SelectedTable, tablePatterns } from "./tables.ts";

// Keys of `context.session`.
const PROGRESS = "mysql_cdc tables";
const CHECKED_CASCADES = "mysql_cdc cascades";

export async function openCdc(config: CdcConfig, context: OpenContext): Promise<Consumer> {
  const resources = new Resources(config, context, await connectCdc(config, context));
  try {
    await resources.openCheckpoint();
    if (consumeOf(config) !== "snapshot")
      await resources.checkpoint?.acquire(context, [ACKED, PARTIAL_TRANSACTION, PROGRESS]);
    const patterns = await resources.withSession((session) => tablePatterns(session, config));
    const consumer = await open(resources, patterns);
    resources.checkpoint?.guard(consumer);
    if (context.readOnly) commitAtOnce(consumer);
    consumer.describe = (name) => resources.withSession((session) => describeTables(session, patterns, name));
    return consumer;
  } catch (error) {
    await resources.dispose();
    throw error;
  }
}

/** Stores the end of the log as the position, unless there is one. */
export async function pinCdc(config: CdcConfig, context: OpenContext): Promise<void> {
  if (consumeOf(config) === "snapshot") return;
  const resources = new Resources(config, context, await connectCdc(config, context));
  try {
    const server = await resources.withSession((session) => checkServer(session, resources.target));
    await resources.openCheckpoint();
    if (await resources.hasPosition()) return;
    const end = await resources.withSession((session) => committedEnd(session, context.signal));
    await resources.resetPosition(end, server);
    context.session.set(ACKED, end.position);
  } finally {
    await resources.dispose();
  }
}

async function open(resources: Resources, patterns: TablePatterns): Promise<Consumer> {
  const { config, context, target } = resources;
  const consume = consumeOf(config);
  const server =
    consume === "snapshot" ? undefined : await resources.withSession((session) => checkServer(session, target));
  if (consume === "mirror") return openMirror(resources, server!, patterns);
  const { tables, unmatched } = await resources.withSession((session) => findSelectedTables(session, patterns));
  if (config.tables != null && unmatched[0] !== undefined) throw errors.NO_TABLE({ table: unmatched[0], target });
  const stream = server && (() => resources.openStream({ server, patterns, release: () => resources.dispose() }));
  if (server) await warnOfCascades(resources, tables);
  if (consume === "capture_new") return stream!();
  const cached = context.session.get(PROGRESS) as Progress | undefined;
  const progress = cached ?? (await resources.checkpoint?.readDocument<Progress>("backfill"));
  const from = progress && "done" in progress ? undefined : progress;
  if (stream && progress && !from) {
    if (await resources.hasPosition()) return stream();
    context.log.warn(`no position is stored for ${config.cursor_id}: the tables of ${target} are read again`);
  }
  if (tables.length === 0) throw errors.NO_TABLES({ target, consume });
  return readTables(resources, tables, from, server, stream);
}

/** Reads a snapshot, and then the stream if there is one. */
async function readTables(
  resources: Resources,
  tables: readonly SelectedTable[],
  from: PartialProgress | undefined,
  server: Server | undefined,
  openStream: (() => Promise<Consumer>) | undefined,
): Promise<Consumer> {
  const { context, checkpoint, target } = resources;
  // A resumed snapshot keeps its first position, because a sink may keep the newest position of each row.
  const resumed = from && parsePosition(from.position);
  const { reader, start } = await openSnapshot(resources, tables, resumed);
  try {
    if (server && !resumed) await resources.resetPosition(start, server);
  } catch (error) {
    await reader.close();
    throw error;
  }
  const write = async (progress: Progress): Promise<void> => checkpoint?.writeDocument("backfill", progress);
  const writer = new LatestWriter(write, context.log, "the snapshot progress");
  return new PhasedConsumer({
    reader,
    tables,
    from,
    checkpointer: {
      save(last) {
        const progress = { position: formatPosition(start.base, start.position), ...last };
        context.session.set(PROGRESS, progress);
        return writer.save(progress);
      },
      settled: () => writer.settled(),
    },
    async finished() {
      if (server) context.session.set(PROGRESS, { done: true });
      else context.session.delete(PROGRESS);
      await (server ? write({ done: true }) : checkpoint?.clear());
    },
    openStream,
    end: context.draining ? undefined : commonErrors.FINISHED({ target: `the snapshot of ${target}` }),
    release: () => resources.dispose(),
  });
}

async function warnOfCascades(resources: Resources, tables: readonly SelectedTable[]): Promise<void> {
  const { session, log } = resources.context;
  if (session.has(CHECKED_CASCADES)) return;
  const cascades = await resources.withSession((session) => unloggedCascades(session, tables));
  session.set(CHECKED_CASCADES, true);
  const children = [...new Set(cascades.map(({ child }) => sourceTableName(child)))].sort();
  if (children.length === 0) return;
  log.warn(
    `${resources.target} does not log changes made by foreign key actions (CASCADE, SET NULL), so they are not captured for ${children.join(", ")}; update or delete child rows explicitly, or use MySQL 9.6 or newer`,
  );
}
