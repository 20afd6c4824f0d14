import type { Clock } from "@mqb/sdk";
import type { TableName } from "../options/table-name.ts";

/** Some migrations cause no error, such as a widened type or a dropped MySQL key, so a sink also looks for them. */
export const MAX_SCHEMA_AGE_MS = 1000;
/** A table without writes leaves the poll after this time, so that the poll's size follows the tables in use. */
const IDLE_MS = 60_000;

/** Returns a string for each table that changes whenever the table does. See `SqlDatabase.schemaVersions`. */
type ReadVersions = (tables: readonly TableName[], signal?: AbortSignal) => Promise<readonly string[]>;

interface Entry {
  readonly table: TableName;
  version: string;
  readAt: number;
  usedAt: number;
}

/**
 * Detects changes of many tables with one poll a second, whatever their number.
 *
 * A caller calls `read` before it loads a table's definition, and keeps that definition while `recent` returns the same
 * version. In the other order, a migration between the two steps would never be noticed.
 */
export class TableVersions {
  private readonly readVersions: ReadVersions;
  private readonly clock: Clock;
  private readonly entries = new Map<string, Entry>();
  private polling: Promise<void> | undefined;

  constructor(readVersions: ReadVersions, clock: Clock) {
    this.readVersions = readVersions;
    this.clock = clock;
  }

  /** Queries the present version of one table. */
  async read(table: TableName, signal?: AbortSignal): Promise<string> {
    const [version = ""] = await this.readVersions([table], signal);
    const now = this.clock.monotonic();
    this.entries.set(table.written, { table, version, readAt: now, usedAt: now });
    return version;
  }

  /** Returns a version that is at most `MAX_SCHEMA_AGE_MS` old. */
  async recent(table: TableName, signal?: AbortSignal): Promise<string> {
    const entry = this.entries.get(table.written);
    if (!entry) return await this.read(table, signal);

    entry.usedAt = this.clock.monotonic();
    // A poll in flight may lack this table, so the age is checked again after it.
    if (this.isExpired(entry)) await this.polling;
    if (this.isExpired(entry)) await (this.polling ??= this.poll(signal).finally(() => (this.polling = undefined)));
    return entry.version;
  }

  private isExpired({ readAt }: Entry): boolean {
    return this.clock.monotonic() - readAt >= MAX_SCHEMA_AGE_MS;
  }

  private async poll(signal: AbortSignal | undefined): Promise<void> {
    const idleSince = this.clock.monotonic() - IDLE_MS;
    for (const [name, { usedAt }] of this.entries) if (usedAt < idleSince) this.entries.delete(name);

    const entries = [...this.entries.values()];
    const tables = entries.map(({ table }) => table);
    const versions = await this.readVersions(tables, signal);
    const readAt = this.clock.monotonic();
    for (const [index, entry] of entries.entries()) Object.assign(entry, { version: versions[index], readAt });
  }
}
