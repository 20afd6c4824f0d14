import type { CaptureSource } from "@mqb/cdc";
import { type Consumer, describeError, sleep } from "@mqb/sdk";
import { quoteIdentifier, TABLE_SINKS } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";
import type { CdcConfig } from "../config.ts";
import { findSlot } from "../server/catalog.ts";
import { connect, disconnect } from "../server/connection.ts";

type Resources = CaptureSource<CdcConfig> & { readonly slot: string };

const POLL_MS = 50;
const MAX_POLLS = 100;

/**
 * The slot and the publications that one opened source has created. If it fails before anything depends on them, they
 * are removed, because an abandoned slot retains the server's log until the disk is full.
 *
 * Invariants:
 * - Nothing that existed before this source opened is removed.
 * - Nothing is removed after `keep`, or while `holdsPosition` returns `true`.
 * - The removal runs under the checkpoint's lease, if there is one, so no other process has begun to use the slot.
 */
export class FirstStart {
  /** The server process that was told to create the slot. It continues if the connection is lost. */
  slotCreator: number | undefined;
  readonly publications: string[] = [];
  /** Whether the next start needs the changes that the slot retains. */
  holdsPosition: () => boolean = () => false;
  private readonly resources: Resources;

  constructor(resources: Resources) {
    this.resources = resources;
  }

  get isRemovable(): boolean {
    return (this.slotCreator !== undefined || this.publications.length > 0) && !this.holdsPosition();
  }

  keep(): void {
    this.slotCreator = undefined;
    this.publications.length = 0;
  }

  /** Keeps the slot once a target may have stored a row of this snapshot, because only the slot has its later delete. */
  watchSnapshot(consumer: Consumer): Consumer {
    const receive = consumer.receive.bind(consumer);
    let hasDelivered = false;
    /** The deliveries that are in flight, or of which a row was acked. */
    let notNacked = 0;
    this.holdsPosition = () => hasDelivered && (notNacked > 0 || this.mayTargetHaveRows());

    consumer.receive = async (max, signal) => {
      const delivery = await receive(max, signal);
      if (delivery.batch.length === 0 || this.slotCreator === undefined) return delivery;

      hasDelivered = true;
      notNacked++;
      return {
        ...delivery,
        commit(dispositions) {
          if (dispositions?.every(({ type }) => type === "nack")) notNacked--;
          return delivery.commit(dispositions);
        },
      };
    };
    return consumer;
  }

  /** A nack alone proves nothing: a handler or one of several targets may have the row, or its response was lost. */
  private mayTargetHaveRows(): boolean {
    const sinks = [...TABLE_SINKS.of(this.resources.context)];
    const only = sinks.find(
      ({ changes }) => changes?.context.path === "output" && changes.context.tables.receives !== "some",
    );
    return only?.changes?.mayHaveWritten ?? true;
  }

  /** Never rejects, so that the caller reports the failure that led to it. */
  async undo(): Promise<void> {
    if (!this.isRemovable) return;
    const { config, context, checkpoint, target, slot } = this.resources;
    const { path, baseDir, log, local } = context;
    const removed: string[] = [];

    try {
      await checkpoint?.renewLease();
      const client = await connect(config, { path, baseDir, log, local, signal: new AbortController().signal }, false);
      try {
        if (await this.dropSlot(client)) removed.push(`the replication slot "${slot}"`);
        for (const name of await this.dropPublications(client)) removed.push(`the publication "${name}"`);
      } finally {
        await disconnect(client);
      }
      // The next start would take a position without a slot for a gap.
      if (this.slotCreator !== undefined) await checkpoint?.clear();
    } catch (error) {
      const statements = this.publications.map((name) => `DROP PUBLICATION ${quoteIdentifier(name)};`);
      if (this.slotCreator !== undefined) statements.unshift(`SELECT pg_drop_replication_slot('${slot}');`);
      log.warn(
        `cannot clean up ${target} after the failed start: ${describeError(error)}. Unless the route runs again, run: ${statements.join(" ")}`,
      );
    }

    this.keep();
    if (removed.length > 0) log.warn(`removed ${removed.join(", ")} from ${target} again, because the start failed`);
  }

  private async dropSlot(client: pg.Client): Promise<boolean> {
    const { slot, context } = this.resources;
    const creator = this.slotCreator;
    if (creator === undefined) return false;

    let found = await findSlot(client, slot);
    for (let polls = 0; found?.activePid === creator && polls < MAX_POLLS; polls++) {
      await rawRows(client, "SELECT pg_terminate_backend($1::int)", [creator]);
      await sleep(context.clock, POLL_MS);
      found = await findSlot(client, slot);
    }
    if (found) await rawRows(client, "SELECT pg_drop_replication_slot($1)", [slot]);
    return found !== undefined;
  }

  /** A slot cannot be read without its publications, and any slot may use one that the user has named. */
  private async dropPublications(client: pg.Client): Promise<readonly string[]> {
    const { slot, config } = this.resources;
    const slots = await rawRows(
      client,
      "SELECT slot_name FROM pg_replication_slots WHERE database = current_database()",
    );
    if (slots.some(([name]) => name === slot || config.publication != null)) return [];

    for (const name of this.publications) await client.query(`DROP PUBLICATION IF EXISTS ${quoteIdentifier(name)}`);
    return this.publications;
  }
}
