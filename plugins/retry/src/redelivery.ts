import { batchOf, type Delivery, type Disposition, type Message, type OpenContext, sessionKey } from "@mqb/sdk";
import { fromEnvelope } from "@mqb/sdk/unstable";
import type { DueRows } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import { Holds } from "./holds.ts";
import { type Chain, type ChainResult, claim, recount, settle } from "./queues.ts";
import { OVERLOADED, type WaitingRow } from "./rows.ts";
import type { Store } from "./store.ts";
import { type History, Tickets } from "./tickets.ts";

/** Rows that an operator has deleted are noticed within this time. Counting reads a whole index. */
const RECOUNT_MS = 60_000;
/** When a drain first reached the end of its source. It tries the rows that were due by then, so that it ends. */
const DRAINED_AT = sessionKey<number>("retry has reached the end of the source");

/** Delivers the stored messages that are due. */
export class Redelivery implements DueRows {
  readonly pollMs = 500;
  /** A drain of a queue also ends when the queue only waits for acks. */
  readonly rereadsSource = true;
  /** The deliveries that are not committed. */
  uncommitted = 0;
  private readonly store: Store;
  private readonly context: OpenContext;
  private readonly onCommit: (hasDueRow: boolean) => void;
  private recountAt: number;

  constructor(store: Store, context: OpenContext, onCommit: (hasDueRow: boolean) => void) {
    this.store = store;
    this.context = context;
    this.onCommit = onCommit;
    this.recountAt = context.clock.monotonic() + RECOUNT_MS;
  }

  async claim(max: number): Promise<Delivery | undefined> {
    const { store, context } = this;
    const { clock, session } = context;
    // A read that was pending when the route was paused still polls.
    if (context.closing() || context.retries?.isPaused || !(await store.hasRows())) return undefined;

    const recounts = clock.monotonic() >= this.recountAt;
    if (recounts) this.recountAt = clock.monotonic() + RECOUNT_MS;

    const [chains, hasLapsed, { passedSeq = 0 }] = await store.transaction(async (transaction) => {
      if (recounts) await recount(transaction);
      const time = session.get(DRAINED_AT) ?? transaction.now;
      return [await claim(transaction, time, max), store.watchClaims(transaction), transaction.header] as const;
    });
    return chains.length > 0 ? this.deliver(chains, passedSeq, hasLapsed) : undefined;
  }

  async finish(): Promise<boolean> {
    const { clock, drain, session } = this.context;
    if (drain) session.ensure(DRAINED_AT, () => clock.now());
    return drain !== undefined;
  }

  /** No message starts once the claim has lapsed, because it could overwrite newer ones that another replica has finished. */
  private deliver(chains: readonly Chain[], passedSeq: number, hasLapsed: () => boolean): Delivery {
    const rows = chains.flat();
    const batch = batchOf(rows.map((row) => this.decode(row)));
    batch.locate = (index) => rows[index]!.location || `message ${batch.id(index)}`;

    const keyAt = (index: number): string => rows[index]!.message_key;
    const historyAt = (index: number): History => {
      const { attempts, seq, last_error } = rows[index]!;
      return { attempts, wasPassed: seq <= passedSeq, overloadsAlone: last_error.startsWith(OVERLOADED) };
    };
    const tickets = new Tickets({ batch, first: 0, holds: new Holds(), keyAt, historyAt, hasLapsed }, this.context);
    tickets.attach(batch);

    this.context.accounting.receive(batch.length);
    this.uncommitted += 1;
    return {
      batch,
      commit: async (dispositions) => {
        const results = resultsOf(chains, tickets, dispositions);
        const hasDueRow = await this.store.transaction((transaction) => settle(transaction, results));
        this.uncommitted -= 1;
        this.onCommit(hasDueRow);
      },
    };
  }

  private decode({ message, seq }: WaitingRow): Message {
    try {
      return fromEnvelope(JSON.parse(message));
    } catch {
      throw errors.UNREADABLE_ROW({ table: this.store.name, seq });
    }
  }
}

/** A chain is finished up to its first message that is postponed or nacked. After a lapse, an ack may mean that it was skipped. */
function resultsOf(
  chains: readonly Chain[],
  { postponements, source }: Tickets,
  dispositions: readonly Disposition[] | undefined,
): ChainResult[] {
  const hasLapsed = source.hasLapsed?.();
  let next = 0;
  return chains.map((chain) => {
    const indices = chain.map(() => next++);
    const unfinished = indices.findIndex(
      (index) => hasLapsed || postponements.has(index) || dispositions?.[index]?.type === "nack",
    );
    return {
      chain,
      finished: unfinished < 0 ? chain.length : unfinished,
      postponements: indices.map((index) => postponements.get(index)),
    };
  });
}
