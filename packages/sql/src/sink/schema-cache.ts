import { type Clock, sleep } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Some migrations cause no error, such as a widened type or a dropped MySQL key, so the schema also expires. */
const MAX_AGE_MS = 1000;
/** Bounds the catalog queries that a stream of invalid messages can cause. */
const MIN_RELOAD_INTERVAL_MS = 20;

/** A value derived from the database schema. */
export interface Loaded<T> {
  readonly value: T;
  /** Changes whenever the relevant part of the schema does. */
  readonly signature: string;
}

/** Caches a value derived from the schema and replaces it after a migration. */
export class SchemaCache<T> {
  private readonly load: (signal: AbortSignal) => Promise<Loaded<T>>;
  private readonly clock: Clock;
  private readonly target: string;
  private loaded: Loaded<T> | undefined;
  private loadedAt = Number.NEGATIVE_INFINITY;
  private loading: Promise<T> | undefined;

  constructor(load: (signal: AbortSignal) => Promise<Loaded<T>>, clock: Clock, target: string) {
    this.load = load;
    this.clock = clock;
    this.target = target;
  }

  /** Returns the cached value, reloading it if it has expired. */
  async get(signal: AbortSignal): Promise<T> {
    return this.loaded && this.clock.monotonic() - this.loadedAt < MAX_AGE_MS ? this.loaded.value : this.reload(signal);
  }

  /** Makes the next `get` reload the value. */
  invalidate(): void {
    this.loadedAt = Number.NEGATIVE_INFINITY;
  }

  /** Reloads the schema and throws `MQB_SQL_SCHEMA_CHANGED` if `value` is outdated. */
  async verify(value: T, signal: AbortSignal): Promise<void> {
    // A load in flight may have read the catalog before the migration.
    await this.loading;
    const remaining = this.loadedAt + MIN_RELOAD_INTERVAL_MS - this.clock.monotonic();
    if (remaining > 0) await sleep(this.clock, remaining, signal);
    if ((await this.reload(signal)) !== value) throw errors.SCHEMA_CHANGED({ target: this.target });
  }

  private reload(signal: AbortSignal): Promise<T> {
    return (this.loading ??= this.load(signal)
      .then((next) => {
        if (this.loaded?.signature !== next.signature) this.loaded = next;
        this.loadedAt = this.clock.monotonic();
        return this.loaded.value;
      })
      .finally(() => {
        this.loading = undefined;
      }));
  }
}
