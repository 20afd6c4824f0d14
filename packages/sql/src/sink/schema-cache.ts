import type { Clock } from "@mqb/sdk";
import { errors } from "../errors.ts";
import type { TableName } from "../options/table-name.ts";
import { MAX_SCHEMA_AGE_MS, type TableVersions } from "./table-versions.ts";

/** A value derived from the database schema. */
export interface Loaded<T> {
  readonly value: T;
  /** Changes whenever the relevant part of the schema does. */
  readonly signature: string;
}

/** The only table that a value depends on, and the poll that it shares with the sink's other tables. */
interface WatchedTable {
  readonly table: TableName;
  readonly versions: TableVersions;
}

/**
 * Caches a value derived from the schema and replaces it after a migration. The value is loaded again when it expires,
 * unless its table is watched and still has the version that it had before the last load.
 */
export class SchemaCache<T> {
  private readonly load: (signal: AbortSignal) => Promise<Loaded<T>>;
  private readonly clock: Clock;
  private readonly target: string;
  private readonly watched: WatchedTable | undefined;
  private loaded: Loaded<T> | undefined;
  private version: string | undefined;
  private loadedAt = Number.NEGATIVE_INFINITY;
  private loading: Promise<T> | undefined;

  constructor(load: (signal: AbortSignal) => Promise<Loaded<T>>, clock: Clock, target: string, watched?: WatchedTable) {
    this.watched = watched;
    this.load = load;
    this.clock = clock;
    this.target = target;
  }

  /** Returns the cached value, reloading it if it has expired. */
  async get(signal: AbortSignal): Promise<T> {
    const isFresh = this.clock.monotonic() - this.loadedAt < MAX_SCHEMA_AGE_MS;
    const isValid = isFresh || (await this.isUnchanged(signal));
    return isValid && this.loaded ? this.loaded.value : this.reload(signal);
  }

  /** Makes the next `get` reload the value. */
  invalidate(): void {
    this.loadedAt = Number.NEGATIVE_INFINITY;
    this.version = undefined;
  }

  /** Reloads the schema and throws `MQB_SQL_SCHEMA_CHANGED` if `value` is outdated. */
  async verify(value: T, signal: AbortSignal): Promise<void> {
    // A load in flight may have read the catalog before the migration.
    await this.loading;
    if ((await this.reload(signal)) !== value) throw errors.SCHEMA_CHANGED({ target: this.target });
  }

  private async isUnchanged(signal: AbortSignal): Promise<boolean> {
    if (!this.watched || this.version === undefined) return false;
    return (await this.watched.versions.recent(this.watched.table, signal)) === this.version;
  }

  private reload(signal: AbortSignal): Promise<T> {
    return (this.loading ??= this.replace(signal).finally(() => {
      this.loading = undefined;
    }));
  }

  private async replace(signal: AbortSignal): Promise<T> {
    const { watched } = this;
    this.version = undefined;
    const version = watched && (await watched.versions.read(watched.table, signal));
    const next = await this.load(signal);

    if (this.loaded?.signature !== next.signature) this.loaded = next;
    this.loadedAt = this.clock.monotonic();
    this.version = version;
    return this.loaded.value;
  }
}
