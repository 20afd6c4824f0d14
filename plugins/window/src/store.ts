import { type OpenContext, sessionKey } from "@mqb/sdk";
import { DueTable, isTemporaryStore } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import type { Plan } from "./plan.ts";
import { adoptOptions, changedOption, LAYOUT, type WindowTable, type WindowTransaction } from "./rows.ts";

/** What a route remembers across reconnects. */
interface Run {
  /** The source has ended, and all rows are being sent. */
  hasEnded: boolean;
  hasCountedWithoutPosition: boolean;
}

const RUN = sessionKey<Run>("window run");

/** The table of one connection, and the options under which its rows are counted. */
export class Store {
  readonly plan: Plan;
  readonly run: Run;
  /** The rows end with the route. */
  readonly isTemporary: boolean;
  /** The route is a drain that has no next run, so it sends every row at its end and no earlier. */
  readonly sendsAll: boolean;
  /** No row outlasts the run, so none waits for a far-off window. A dry run keeps the rule of the real store. */
  readonly acceptsFuture: boolean;
  /** The time before it connected. The source has just opened then, so a drain reads all that is older. */
  readonly openedAt: number;
  /** As of the latest transaction, including the rows of other replicas. */
  unsentRows = 0;
  /** `Header.batches` when the table was opened. */
  batchesAtOpen = 0;
  private table!: WindowTable;

  private constructor(url: string, plan: Plan, context: OpenContext) {
    this.plan = plan;
    this.openedAt = context.clock.now();
    this.run = context.session.ensure(RUN, () => ({ hasEnded: false, hasCountedWithoutPosition: false }));
    this.isTemporary = isTemporaryStore(url, context);
    this.sendsAll = this.isTemporary && context.drain !== undefined;
    this.acceptsFuture = this.sendsAll && isTemporaryStore(url);
  }

  /** @throws `OPTIONS_CHANGED`, or an error of the database. */
  static async open(url: string, plan: Plan, context: OpenContext): Promise<Store> {
    const store = new Store(url, plan, context);
    store.table = await DueTable.open(url, LAYOUT, context, async (transaction, name) => {
      await adoptOptions(transaction, name, plan.options);
      store.unsentRows = transaction.header.unsentRows;
      store.batchesAtOpen = transaction.header.batches;
    });
    return store;
  }

  get name(): string {
    return this.table.name;
  }

  /** See `DueTable.transaction`. It also fails if another replica has changed the options while the table was empty. */
  async transaction<Result>(work: (transaction: WindowTransaction) => Promise<Result>): Promise<Result> {
    const [result, { unsentRows }] = await this.table.transaction(async (transaction) => {
      const option = changedOption(transaction.header, this.plan.options);
      if (option !== undefined) throw errors.OPTIONS_CHANGED({ table: this.name, option });
      return [await work(transaction), transaction.header] as const;
    });
    this.unsentRows = unsentRows;
    return result;
  }

  close(): Promise<void> {
    return this.table.close();
  }
}
