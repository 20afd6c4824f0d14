import { Mutex, type OpenContext } from "@mqb/sdk";
import type pg from "pg";
import { classifyCdcError } from "../server/classify.ts";

interface Resources {
  readonly context: OpenContext;
  readonly target: string;
  connect(replication: boolean): Promise<pg.Client>;
  disconnect(client: pg.Client): Promise<void>;
}

/** Long enough for the gaps between the tables of a copy, and too short for a proxy or the server to close it. */
const IDLE_MS = 2000;

/**
 * One connection for the catalog queries that a source makes for each of its tables. Opening a connection, and filling
 * the server's caches for it, takes many times as long as such a query.
 *
 * It is closed → in use (by one caller at a time) ↔ idle → closed, after `IDLE_MS` or any error.
 */
export class CatalogConnection {
  private readonly resources: Resources;
  private readonly mutex = new Mutex();
  private idle: pg.Client | undefined;
  private cancelTimer: () => void = () => {};

  constructor(resources: Resources) {
    this.resources = resources;
  }

  /** @param work Only reads, because it is repeated if the idle connection turns out to be lost. */
  use<T>(work: (client: pg.Client) => Promise<T>): Promise<T> {
    return this.mutex.run(async () => {
      const reused = this.take();
      if (reused) {
        try {
          return await this.runOn(reused, work);
        } catch {
          // A new connection reports the error if it is not the old one's.
        }
      }
      return await this.runOn(await this.resources.connect(false), work);
    });
  }

  /** Closes the connection if it is idle. */
  async release(): Promise<void> {
    const client = this.take();
    if (client) await this.resources.disconnect(client);
  }

  private async runOn<T>(client: pg.Client, work: (client: pg.Client) => Promise<T>): Promise<T> {
    const { resources } = this;
    try {
      const result = await work(client);
      this.idle = client;
      this.cancelTimer = resources.context.clock.timer(IDLE_MS, () => void this.release());
      return result;
    } catch (error) {
      await resources.disconnect(client);
      throw classifyCdcError(error, resources.target);
    }
  }

  private take(): pg.Client | undefined {
    const client = this.idle;
    this.idle = undefined;
    this.cancelTimer();
    return client;
  }
}
