import {
  ACCEPTED,
  type EndpointStatus,
  errors as commonErrors,
  failed,
  kindOf,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { copyLinesOf } from "../copy-pipe.ts";
import type { TableName } from "../options/table-name.ts";
import type { SqlPublisher } from "./publisher.ts";

/** Bounds the prepared statements and journals that are kept. */
const MAX_TABLES = 2000;

export interface RoutingSetup {
  readonly target: string;
  /** Returns the table of a message. Throws a permanent error if the message names none. */
  readonly resolve: (batch: MessageBatch, index: number) => TableName;
  /** Set if `resolve` depends only on the source table. */
  readonly tableOf?: (source: string) => TableName;
  /** Runs before `resolve` is called for the messages of a batch. */
  readonly prepare?: ((batch: MessageBatch) => Promise<void>) | undefined;
  /** Lists the tables that must exist even if they receive no message. */
  readonly expected: () => Promise<readonly (readonly [TableName, TableDescription])[]>;
  readonly open: (table: TableName) => SqlPublisher;
  readonly release: () => Promise<void>;
  /** See `OpenContext.stopsAtFailure`. */
  readonly stopsAtFailure: boolean;
  /** Writing a message again changes nothing, so it may overtake a message for another table that then fails. */
  readonly isRepeatable: boolean;
}

/** Writes each message to the table that it names. */
export class RoutingPublisher implements Publisher {
  private readonly setup: RoutingSetup;
  private readonly tables = new Map<string, SqlPublisher>();
  private hasCreated = false;
  private closing: Promise<void> | undefined;

  constructor(setup: RoutingSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) throw commonErrors.CLOSED({ target: this.setup.target });
    await this.flush();
    await this.setup.prepare?.(batch);
    const { target, stopsAtFailure, isRepeatable, resolve, tableOf } = this.setup;
    if (tableOf && copyLinesOf(batch)) return await this.publisherOf(resolve(batch, 0)).send(batch, signal);
    const outcomes = new Array<Outcome | undefined>(batch.length).fill(undefined);
    const routed = this.route(batch, outcomes);
    /** No message from this index on is written. */
    let end = stopsAtFailure ? routed.length : batch.length;
    let stopped: Outcome | undefined;
    for (const [table, all] of await group(routed, stopsAtFailure && !isRepeatable)) {
      const indices = all.filter((index) => index < end);
      const part = indices.length === batch.length ? batch : batch.select(Uint32Array.from(indices));
      const results = await table.send(part, signal);
      for (const [i, index] of indices.entries()) {
        const outcome = results?.[i] ?? ACCEPTED;
        outcomes[index] = outcome;
        if (outcome.type !== "failed" || index > end) continue;
        if (kindOf(outcome.error, "retryable") !== "permanent") stopped ??= outcome;
        else if (stopsAtFailure) end = index;
      }
      // Later messages must not overtake one that will be retried.
      if (stopped) break;
    }
    return outcomes.map((outcome) => outcome ?? (stopped ??= failed(commonErrors.NOT_ATTEMPTED({ target }))));
  }

  async flush(): Promise<void> {
    if (this.hasCreated) return;
    for (const [table, description] of await this.setup.expected()) await this.publisherOf(table).prepare(description);
    this.hasCreated = true;
  }

  /** Makes the next message for this table read its definition again. */
  reopen(table: TableName): void {
    this.tables.delete(table.written);
  }

  close(): Promise<void> {
    return (this.closing ??= this.setup.release());
  }

  status(): EndpointStatus {
    const statuses = Array.from(this.tables.values(), (table) => table.status());
    const details: Record<string, unknown> = { tables: statuses.length };
    for (const [name, value] of statuses.flatMap((status) => Object.entries(status.details ?? {})))
      details[name] = typeof value === "number" ? value + Number(details[name] ?? 0) : value;
    return { healthy: true, ...statuses.find(({ healthy }) => !healthy), target: this.setup.target, details };
  }

  /** Finds the table of each message, and fails those that name none. With `stopsAtFailure`, it ends at the first. */
  private route(batch: MessageBatch, outcomes: (Outcome | undefined)[]): [index: number, table: SqlPublisher][] {
    const routed: [number, SqlPublisher][] = [];
    for (let index = 0; index < batch.length; index++) {
      try {
        routed.push([index, this.publisherOf(this.setup.resolve(batch, index))]);
      } catch (error) {
        if (kindOf(error, "retryable") !== "permanent") throw error;
        outcomes[index] = failed(error);
        if (this.setup.stopsAtFailure) break;
      }
    }
    return routed;
  }

  private publisherOf(table: TableName): SqlPublisher {
    let publisher = this.tables.get(table.written);
    if (publisher) return publisher;
    if (this.tables.size >= MAX_TABLES) this.tables.delete(this.tables.keys().next().value!);
    this.tables.set(table.written, (publisher = this.setup.open(table)));
    return publisher;
  }
}

/** Groups messages by table. With `isOrdered`, or if a table has a foreign key, the order across tables is kept too. */
async function group(
  routed: readonly (readonly [number, SqlPublisher])[],
  isOrdered: boolean,
): Promise<[SqlPublisher, number[]][]> {
  const tables = new Set(routed.map(([, table]) => table));
  let keepsOrder = isOrdered;
  if (tables.size > 1) for (const table of tables) keepsOrder ||= await table.hasForeignKeys();
  const groups: [SqlPublisher, number[]][] = [];
  const open = new Map<SqlPublisher, number[]>();
  for (const [index, table] of routed) {
    if (!open.has(table)) {
      if (keepsOrder) open.clear();
      open.set(table, []);
      groups.push([table, open.get(table)!]);
    }
    open.get(table)!.push(index);
  }
  return groups;
}
