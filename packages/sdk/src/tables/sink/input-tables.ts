import type { MessageBatch, Metadata, OpenContext, TableDescription } from "@mqb/core/plugin";
import { peekObject } from "@mqb/json";
import { CHANGE_METADATA } from "../changes/change-event.ts";

/** A change stream outlives `ALTER TABLE`, and a changed type does not show in the field names. */
const MAX_AGE_MS = 5000;
const MAX_TABLES = 10_000;
const MAX_FIELDS = 10_000;

interface Entry {
  readonly description: TableDescription | undefined;
  /** The described fields, and those that were already looked up without success. */
  readonly known: Set<string>;
  readonly loadedAt: number;
}

/**
 * Caches the input's descriptions for a sink, by `mqb.change.table`. After `load(batch)`, `of` answers for every message of
 * that batch. A description is loaded again when a row has a new field, and that of a change stream also when it is old.
 * An unchanged description keeps its identity, so it can be the key of a `WeakMap`.
 */
export class InputTables {
  private readonly context: Pick<OpenContext, "tables" | "clock">;
  private readonly entries = new Map<string | undefined, Entry>();

  constructor(context: Pick<OpenContext, "tables" | "clock">) {
    this.context = context;
  }

  /** Call it from `Writer.beforeBatch`. */
  async load(batch: MessageBatch): Promise<void> {
    // The last row of each table has its newest columns.
    const lastRows = new Map<string | undefined, number>();
    for (let index = 0; index < batch.length; index++) {
      const metadata = batch.metadata(index);
      const table = metadata.get(CHANGE_METADATA.table);
      const operation = metadata.get(CHANGE_METADATA.operation);
      if ((operation !== "delete" && operation !== "truncate") || !lastRows.has(table)) lastRows.set(table, index);
    }
    if (this.entries.size > MAX_TABLES) this.entries.clear();
    for (const [table, index] of lastRows) await this.refresh(table, batch.payload(index));
  }

  /** Returns `undefined` if the input does not describe the message's table. */
  of(metadata: Metadata): TableDescription | undefined {
    return this.entries.get(metadata.get(CHANGE_METADATA.table))?.description;
  }

  private async refresh(table: string | undefined, payload: Uint8Array): Promise<void> {
    const { clock } = this.context;
    const cached = this.entries.get(table);
    const isTyped = !cached || (cached.description !== undefined && !cached.description.untyped);
    const fields = isTyped ? [...(peekObject(payload)?.keys() ?? [])] : [];
    const isOld = cached && table !== undefined && clock.monotonic() - cached.loadedAt > MAX_AGE_MS;
    if (cached && !isOld && fields.every((name) => cached.known.has(name))) return;
    const [first, other] = await this.context.tables.describeInput(table);
    // The events of a dropped table still have its last columns.
    const loaded = (other ? undefined : first) ?? cached?.description;
    const description = JSON.stringify(loaded) === JSON.stringify(cached?.description) ? cached?.description : loaded;
    const known = cached && cached.known.size < MAX_FIELDS ? cached.known : new Set<string>();
    for (const name of [...fields, ...(description?.columns.map((column) => column.name) ?? [])]) known.add(name);
    this.entries.set(table, { description, known, loadedAt: clock.monotonic() });
  }
}
