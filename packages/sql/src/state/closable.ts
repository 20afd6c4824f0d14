import { setTimeout } from "node:timers/promises";
import { errors as commonErrors } from "@mqb/sdk";
import type { SqlDatabase } from "../contract.ts";

/** Grace period for operations in flight when the store closes. */
const CLOSE_TIMEOUT_MS = 500;

/** Guards the database of a store. After `close`, operations in flight finish and new ones are rejected. */
export class Closable {
  private readonly database: SqlDatabase;
  private readonly running = new Set<Promise<unknown>>();
  private closing: Promise<void> | undefined;

  constructor(database: SqlDatabase) {
    this.database = database;
  }

  async use<T>(work: (database: SqlDatabase) => Promise<T>): Promise<T> {
    if (this.closing) throw commonErrors.CLOSED({ target: "the state store" });
    const running = work(this.database);
    this.running.add(running);
    try {
      return await running;
    } finally {
      this.running.delete(running);
    }
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  private async end(): Promise<void> {
    if (this.running.size > 0) {
      const timer = new AbortController();
      const finished = Promise.allSettled([...this.running]);
      await Promise.race([finished, setTimeout(CLOSE_TIMEOUT_MS, undefined, timer).catch(() => {})]);
      timer.abort();
    }
    await this.database.close();
  }
}
