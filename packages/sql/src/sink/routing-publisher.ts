import {
  ACCEPTED,
  errors as commonErrors,
  type EndpointStatus,
  failed,
  kindOf,
  type MessageBatch,
  type Outcome,
  type Publisher,
  type TableDescription,
} from "@mqb/sdk";
import type { TableName } from "../table-name.ts";
import type { SqlPublisher } from "./publisher.ts";

/** Bounds the prepared statements and journals that are kept. */
const MAX_TABLES = 2000;

export interface RoutingSetup {
  readonly target: string;
  /** Returns the table of a message. Throws a permanent error if the message names none. */
  readonly resolve: (batch: MessageBatch, index: number) => TableName;
  /** Lists the tables that must exist even if they receive no message. */
  readonly expected: () => Promise<readonly (readonly [TableName, TableDescription])[]>;
  readonly open: (table: TableName) => SqlPublisher;
  readonly release: () => Promise<void>;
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
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    const routed: [index: number, table: SqlPublisher][] = [];
    for (let index = 0; index < batch.length; index++) {
      try {
        routed.push([index, this.publisherOf(this.setup.resolve(batch, index))]);
      } catch (error) {
        if (kindOf(error, "retryable") !== "permanent") throw error;
        outcomes[index] = failed(error);
      }
    }
    let stopped: Outcome | undefined;
    for (const [table, indices] of await group(routed)) {
      const part = indices.length === batch.length ? batch : batch.select(Uint32Array.from(indices));
      const results = stopped ? undefined : await table.send(part, signal);
      for (const [i, index] of indices.entries()) outcomes[index] = stopped ?? results?.[i] ?? ACCEPTED;
      // Later messages must not overtake one that will be retried.
      stopped ??= results?.find(
        (result) => result.type === "failed" && kindOf(result.error, "retryable") !== "permanent",
      );
    }
    return outcomes;
  }

  async flush(): Promise<void> {
    if (this.hasCreated) return;
    for (const [table, description] of await this.setup.expected()) await this.publisherOf(table).prepare(description);
    this.hasCreated = true;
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

  private publisherOf(table: TableName): SqlPublisher {
    let publisher = this.tables.get(table.written);
    if (publisher) return publisher;
    if (this.tables.size >= MAX_TABLES) this.tables.delete(this.tables.keys().next().value!);
    this.tables.set(table.written, (publisher = this.setup.open(table)));
    return publisher;
  }
}

/** Groups messages by table. If one of the tables has a foreign key, the order across tables is kept too. */
async function group(routed: readonly (readonly [number, SqlPublisher])[]): Promise<[SqlPublisher, number[]][]> {
  const tables = new Set(routed.map(([, table]) => table));
  let keepsOrder = false;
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
