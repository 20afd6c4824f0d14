import { randomUUID } from "node:crypto";
import { Mutex, type OpenContext } from "@mqb/sdk";
import type { RetryStoreSettings, Waiting } from "@mqb/sdk/unstable";
import { DueTable } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import { Marker } from "./marker.ts";
import { oldest, recount } from "./queues.ts";
import { LAYOUT, type WaitingTable, type WaitingTransaction } from "./rows.ts";

/** With this many rows, a route reads no further messages. */
export const MAX_ROWS = 1_000_000;

/** The table of one connection, and what it has last seen of it. */
export class Store {
  /** Includes the rows of other replicas. */
  waiting: Waiting = { messages: 0 };
  private readonly table: WaitingTable;
  private readonly keyName: string;
  /** Keeps `waiting` and the marker in the order of the statements that they come from. */
  private readonly mutex = new Mutex();
  private readonly accounting: OpenContext["accounting"];
  private marker: Marker | undefined;
  /** The connection's count of delivered messages at the latest transaction. */
  private delivered = 0;

  private constructor(table: WaitingTable, keyName: string, { accounting }: OpenContext) {
    this.accounting = accounting;
    this.table = table;
    this.keyName = keyName;
  }

  /** @throws `KEY_CHANGED`, `STORE_CHANGED` or an error of the database. */
  static async open({ store: url, keyName }: RetryStoreSettings, context: OpenContext): Promise<Store> {
    let id = "";
    const table = await DueTable.open(url, LAYOUT, context, async (transaction, name) => {
      const { header } = transaction;
      await recount(transaction);
      if (header.key !== keyName && header.rows > 0) throw errors.KEY_CHANGED({ table: name, key: String(header.key) });

      header.key = keyName;
      header.id ??= randomUUID();
      id = header.id;
    });

    const store = new Store(table, keyName, context);
    try {
      // A dry run has a temporary table.
      if (!context.readOnly) store.marker = await Marker.open({ id, table: table.name }, context);
      await store.transaction(async () => {});
      return store;
    } catch (error) {
      await table.close();
      throw error;
    }
  }

  get name(): string {
    return this.table.name;
  }

  get isFull(): boolean {
    return this.waiting.messages >= MAX_ROWS;
  }

  /** See `DueTable.transaction`. It also fails if another replica has changed the key while the table was empty. */
  transaction<Result>(work: (transaction: WaitingTransaction) => Promise<Result>): Promise<Result> {
    return this.mutex.run(async () => {
      const delivered = this.accounting.get("delivered");
      const [result, waiting] = await this.table.transaction(async (transaction) => {
        const { header } = transaction;
        if (header.key !== this.keyName) throw errors.KEY_CHANGED({ table: this.name, key: String(header.key) });

        const result = await work(transaction);
        if (delivered > this.delivered) header.passedSeq = header.seq;
        return [result, { messages: header.rows, since: await oldest(transaction) }] as const;
      });
      this.delivered = delivered;
      await this.saw(waiting);
      return result;
    });
  }

  /** Whether the table has rows. It takes no lock, so a route in which nothing waits writes nothing. */
  hasRows(): Promise<boolean> {
    return this.mutex.run(async () => {
      const hasRows = await this.table.read(async ({ header }) => header.rows > 0);
      if (!hasRows) await this.saw({ messages: 0 });
      return hasRows;
    });
  }

  /**
   * Returns those of the keys that have rows, without a lock.
   * @param keys Called only if the table has rows, because reading the keys of a batch takes time.
   */
  keysWithRows(keys: () => readonly string[]): Promise<ReadonlySet<string>> {
    return this.table.read(async (reader) =>
      reader.header.rows > 0 ? await reader.existing(keys()) : new Set<string>(),
    );
  }

  /** See `DueTable.watchClaims`. */
  watchClaims(transaction: WaitingTransaction): () => boolean {
    return this.table.watchClaims(transaction);
  }

  close(): Promise<void> {
    return this.table.close();
  }

  private async saw(waiting: Waiting): Promise<void> {
    this.waiting = waiting;
    await this.marker?.update(waiting.messages > 0);
  }
}
