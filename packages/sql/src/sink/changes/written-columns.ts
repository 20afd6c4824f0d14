import { codeOf, describeError, type Metadata } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import type { SqlConnection, SqlDatabase } from "../../contract/database.ts";
import { errors } from "../../errors.ts";
import type { TableName } from "../../options/table-name.ts";
import type { ManagedTable } from "../managed-table.ts";
import { TableRegistry } from "../schema/registry.ts";
import type { Warnings } from "../warnings.ts";

/** The sender of a forwarded event chooses its table name, so any further streams share one record. */
const MAX_STREAMS = 1000;

export interface WrittenColumnsSetup {
  readonly database: SqlDatabase;
  /** The pool, if `database` is a reserved connection. */
  readonly pool?: SqlDatabase | undefined;
  readonly name: TableName;
  readonly route: string;
  readonly managed?: ManagedTable | undefined;
  readonly warnings: Warnings;
}

/** Names the table, collection or topic of an event. Every `mqb copy` has the same route name, so that is not enough. */
export function streamOf(metadata: Metadata): string {
  return metadata.get(CHANGE_METADATA.table) ?? metadata.get("mqb.src.kafka_topic") ?? "";
}

/**
 * The columns of one table that each change stream has written, in this run or an earlier one. An event clears those whose
 * fields it lacks. The other columns belong to the user or to another stream, and keep their values.
 */
export class WrittenColumns {
  private readonly setup: WrittenColumnsSetup;
  private readonly streams = new Map<string, ReadonlySet<string>>();
  private rollbacks: number | undefined;

  constructor(setup: WrittenColumnsSetup) {
    this.setup = setup;
  }

  /** Records columns before the stream writes them, and returns all that it has written. */
  async add(origin: string, columns: Iterable<string>): Promise<ReadonlySet<string>> {
    const { database, name, route, warnings } = this.setup;
    // A rollback may have removed what this object has stored.
    const rollbacks = (database as Partial<SqlConnection>).rollbacks?.();
    if (rollbacks !== this.rollbacks) this.streams.clear();
    this.rollbacks = rollbacks;

    const stream = this.streams.has(origin) || this.streams.size < MAX_STREAMS ? origin : "";
    const known = this.streams.get(stream);
    const written = new Set([...(known ?? []), ...columns]);
    if (written.size === known?.size) return known;

    try {
      // Each stream has its own row, so that two routes never overwrite each other's list.
      const table = `${name.table}\0${route}\0${stream}`;
      await this.merge({ ...name, table, written: `${name.written} (route ${route})` }, written);
    } catch (error) {
      // The user may have privileges only for the target table.
      if (codeOf(error) !== errors.ENVIRONMENT.code) throw error;
      warnings.warn(
        `cannot use the table mqb_tables, so a removed field clears its column only if this run has written it; grant access to it: ${describeError(error)}`,
      );
    }
    this.streams.set(stream, written);
    return written;
  }

  /** Adds the stored columns to `written`, and stores the result. */
  private async merge(entry: TableName, written: Set<string>): Promise<void> {
    const { database, pool = database, name, managed } = this.setup;
    const registry = TableRegistry.forWrites(database, pool);
    const [ofTable, ofStream] = await registry.readMany([name, entry]);
    const stored = ofStream?.record.writtenColumns ?? [];
    const { ownColumns = [], addedColumns = [], tracksStreams } = ofTable?.record ?? {};

    // A mirror's copy and earlier releases write without this record, but mqb has created the columns for their fields.
    const inherits = managed ? managed.isExclusive : !tracksStreams;
    let inherited: readonly string[] = [];
    if (inherits && ofTable) inherited = (await database.traits(name))?.isMarked ? ownColumns : addedColumns;

    for (const column of [...stored, ...inherited]) written.add(column);
    if (written.size > stored.length) await registry.update(entry, { writtenColumns: [...written] });
    if (!managed && inherited.length > 0) await registry.update(name, { tracksStreams: true });
  }
}
