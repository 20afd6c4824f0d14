import { randomBytes } from "node:crypto";
import { consumeOf, HeldCheckpoint } from "@mqb/cdc";
import { sleep } from "@mqb/sdk";
import type { ControlContext, MirrorControl, SourceActivity, WatchedTable } from "@mqb/sql/unstable";
import { quoteIdentifier, sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../client/query.ts";
import { target as targetOf } from "../client/url.ts";
import { errors } from "../errors.ts";
import { type CdcConfig, cdcSchema, publicationsOf, slotOf } from "./config.ts";
import { openCheckpoint } from "./open/resources.ts";
import { findSlot } from "./server/catalog.ts";
import { classifyCdcError } from "./server/classify.ts";
import { connect, disconnect } from "./server/connection.ts";
import { isStandby } from "./server/server.ts";

const POLL_MS = 20;
const MAX_TERMINATE_ATTEMPTS = 250;

/** The watched tables, in the order of $1, with their partitions. */
const TREE = `
SELECT t.n, t.name::regclass AS root, part AS oid FROM json_array_elements_text($1::json) WITH ORDINALITY AS t(name, n),
LATERAL (SELECT t.name::regclass UNION SELECT relid FROM pg_partition_tree(t.name::regclass)) parts (part)`;

/** The storage changes with a rewrite or a partition. The last column tells whether the log has the table's updates. */
const STORAGE = `
SELECT string_agg(c.relfilenode::text, ' ' ORDER BY c.oid), bool_or(c.relkind = 'p'), EXISTS (
  SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid WHERE r.prrelid = root AND p.pubname = $2)
FROM (${TREE}) tree JOIN pg_class c ON c.oid = tree.oid GROUP BY n, root ORDER BY n`;

/** A transaction holds its lock on a table until it ends. A prepared one has no process, and autovacuum no user. */
const WRITERS = `
SELECT DISTINCT ON (l.virtualtransaction) n, l.pid FROM (${TREE}) tree
JOIN pg_locks l ON l.locktype = 'relation' AND l.relation = tree.oid
  AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
LEFT JOIN pg_stat_activity a ON a.pid = l.pid
WHERE l.mode IN ('RowExclusiveLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
  AND (l.pid IS NULL OR a.usesysid IS NOT NULL)`;

/** pgoutput precedes the first change of a table with a Relation message: "R" and the table's oid. */
const CHANGED = `
SELECT DISTINCT n FROM (${TREE}) tree WHERE tree.oid::oid IN (
  SELECT ('x' || encode(substring(data FROM 2 FOR 4), 'hex'))::bit(32)::bigint::oid
  FROM pg_logical_slot_peek_binary_changes($2, NULL, NULL, 'proto_version', '1', 'publication_names', $3)
  WHERE get_byte(data, 0) = ascii('R'))`;

/** Implements `SqlDriver.mirror`. */
export function mirrorControl(options: unknown, context: ControlContext): MirrorControl | undefined {
  const { data: config } = cdcSchema.safeParse(options);
  return config && consumeOf(config) === "mirror" ? new PostgresControl(config, context) : undefined;
}

/** Uses one connection, which owns the temporary slot of `watch` until `close`. */
class PostgresControl implements MirrorControl {
  readonly owner: string;
  private readonly config: CdcConfig;
  private readonly context: ControlContext;
  private readonly checkpoint: HeldCheckpoint;
  private client: pg.Client | undefined;
  private watchSlot: string | undefined;

  constructor(config: CdcConfig, context: ControlContext) {
    this.config = config;
    this.context = context;
    this.owner = slotOf(config);
    this.checkpoint = new HeldCheckpoint(() => openCheckpoint(config, context), context);
  }

  async exists(): Promise<boolean> {
    return (await findSlot(await this.connected(), this.owner))?.isLost === false;
  }

  /** Reads a copy of the slot, because creating a new one would wait for the transactions of all databases. */
  async watch(tables: readonly WatchedTable[]): Promise<() => Promise<SourceActivity>> {
    const list = JSON.stringify(tables.map(({ info }) => info.sql));
    const names = tables.map(sourceTableName);
    const publications = publicationsOf(this.config).map((name) => quoteIdentifier(name!));
    const slot = `mqb_watch_${randomBytes(8).toString("hex")}`;
    await this.query("SELECT pg_copy_logical_replication_slot($1, $2, true)", this.owner, slot);
    this.watchSlot = slot;
    await this.waitForFlush();
    await this.query("SELECT pg_replication_slot_advance($1, pg_current_wal_flush_lsn())", slot);
    const storage = () => this.query(STORAGE, list, publicationsOf(this.config)[0]);
    const hasInsertOnly = this.config.publication == null;
    const unpublished = (await storage()).map(([, , isPublished]) => hasInsertOnly && isPublished !== "t");
    const fingerprints = async (): Promise<string[]> => {
      const result: string[] = [];
      for (const [i, [files, isPartitioned]] of (await storage()).entries()) {
        const from = `${isPartitioned === "t" ? "" : "ONLY "}${tables[i]!.info.sql}`;
        const rows = unpublished[i] ? await this.query(`SELECT count(*), sum(xmin::text::bigint) FROM ${from}`) : [];
        result.push(`${files} ${rows}`);
      }
      return result;
    };
    const before = await fingerprints();
    return async () => {
      // In this order, a transaction that commits in between is found by the later steps.
      const writers = await this.query(WRITERS, list);
      const after = await fingerprints();
      await this.waitForFlush();
      const logged = await this.query(CHANGED, list, slot, publications.join());
      return {
        changed: [...names.filter((_, i) => before[i] !== after[i]), ...logged.map(([n]) => names[Number(n) - 1]!)],
        open: writers.map(([n, pid]) => {
          const transaction =
            pid === null ? "a prepared transaction (see pg_prepared_xacts)" : `an open transaction (pid ${pid})`;
          return `${transaction} has written to ${names[Number(n) - 1]}`;
        }),
      };
    };
  }

  async takeOver(): Promise<void> {
    await this.checkpoint.takeOver();
    const { activePid } = (await findSlot(await this.connected(), this.owner)) ?? {};
    if (activePid === undefined || this.config.checkpoint_store != null) return;
    const reason = `the server process ${activePid} reads it, and a mirror without checkpoint_store must be stopped first`;
    throw errors.SLOT_IN_USE({ slot: this.owner, target: targetOf(this.config.url), reason });
  }

  async missingPrivileges(): Promise<string[]> {
    if (await isStandby(await this.connected()))
      return [
        "the source is a standby, which cannot show that the primary has stopped changing: stop this mirror and drop its slot, mirror the primary with --overwrite, and switch that mirror over",
      ];

    const foreign = await this.query(
      "SELECT pubname, pubowner::regrole FROM pg_publication WHERE pubname = ANY ($1) AND NOT pg_has_role(pubowner, 'USAGE')",
      this.ownPublications,
    );
    return foreign.map(
      ([name, owner]) => `cannot drop the publication ${name}: connect to the source as its owner ${owner}`,
    );
  }

  async remove(): Promise<string[]> {
    const removed = (await this.dropSlot()) ? [`the replication slot ${this.owner}`] : [];
    const publications = "SELECT pubname FROM pg_publication WHERE pubname = ANY ($1) ORDER BY 1";
    for (const [name] of await this.query(publications, this.ownPublications)) {
      await this.query(`DROP PUBLICATION ${quoteIdentifier(name!)}`);
      removed.push(`the publication ${name}`);
    }
    await this.checkpoint.remove();
    return removed;
  }

  async close(): Promise<void> {
    await this.checkpoint.close();
    // The server would drop it only some time after the disconnect.
    if (this.watchSlot) await this.query("SELECT pg_drop_replication_slot($1)", this.watchSlot).catch(() => {});
    if (this.client) await disconnect(this.client);
  }

  /** The publication that the user has named is never changed. */
  private get ownPublications(): readonly (string | undefined)[] {
    return this.config.publication == null ? publicationsOf(this.config) : [];
  }

  /** The reader of a stream that has just been closed may still occupy the slot. */
  private async dropSlot(): Promise<boolean> {
    for (let attempt = 0; attempt < MAX_TERMINATE_ATTEMPTS; attempt++) {
      const slot = await findSlot(await this.connected(), this.owner);
      if (!slot) return false;
      if (slot.activePid === undefined) break;
      await this.query("SELECT pg_terminate_backend($1::int)", slot.activePid);
      await sleep(this.context.clock, POLL_MS);
    }
    await this.query("SELECT pg_drop_replication_slot($1)", this.owner);
    return true;
  }

  /** A slot has only the flushed log. An asynchronous commit is flushed within three times `wal_writer_delay`. */
  private async waitForFlush(): Promise<void> {
    const { clock } = this.context;
    const [[end, delay] = []] = await this.query(
      "SELECT pg_current_wal_insert_lsn(), setting FROM pg_settings WHERE name = 'wal_writer_delay'",
    );
    const deadline = clock.monotonic() + 3 * Number(delay);
    const isPending = "SELECT WHERE pg_current_wal_flush_lsn() < $1::pg_lsn";
    while (clock.monotonic() < deadline && (await this.query(isPending, end)).length > 0) await sleep(clock, POLL_MS);
  }

  private async query(sql: string, ...values: unknown[]): ReturnType<typeof rawRows> {
    const client = await this.connected();
    return rawRows(client, sql, values).catch((error: unknown) => {
      throw classifyCdcError(error, targetOf(this.config.url), this.owner);
    });
  }

  private async connected(): Promise<pg.Client> {
    return (this.client ??= await connect(this.config, { ...this.context, path: "input.postgres_cdc" }, false));
  }
}
