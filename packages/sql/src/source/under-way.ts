import type { Disposition } from "@mqb/core/plugin";
import type { Claim } from "../contract.ts";
import type { Pauses } from "./pause.ts";

interface Row {
  readonly payload: Uint8Array;
  /** Of the last claim that has given it: a lease that is over is taken anew. */
  token: string;
  isNacked: boolean;
}

/** By id. */
type Rows = ReadonlyMap<string, Row>;

/** Of a queue that `repeats`: keeps rows from being given out again while their messages are on their way. */
export class UnderWay {
  private readonly claims = new Map<Claim, Rows>();
  private readonly pauses: Pauses;
  private readonly removes: boolean;
  private waiting: AbortController | undefined;

  /** `removes`: an ack deletes whatever has the id. Otherwise an id that comes with another payload is another message. */
  constructor(pauses: Pauses, removes: boolean) {
    this.pauses = pauses;
    this.removes = removes;
  }

  /** Claims until there is a new row, or none at all. Each claim with rows is under way until it is settled. */
  async next(claim: () => Promise<Claim>, stop: AbortSignal): Promise<Claim> {
    for (;;) {
      // Taken before the question: its answer may still have rows that are deleted meanwhile.
      const before = [...this.claims.values()];
      const found = await claim();
      const fresh = this.without(found, before);
      if (fresh.ids.length > 0) this.claims.set(fresh, rowsOf(fresh));
      if (fresh.ids.length > 0 || found.ids.length === 0) return fresh;
      this.waiting = new AbortController();
      if (this.claims.size === before.length) await this.pauses.wait(AbortSignal.any([stop, this.waiting.signal]));
      if (stop.aborted) return fresh;
    }
  }

  async settle(
    claim: Claim,
    dispositions: readonly Disposition[] | undefined,
    committing: Promise<void>,
  ): Promise<void> {
    // At once: a claim that runs now may lease them anew, and nobody would have them if they were left out of it.
    const rows = this.claims.get(claim);
    for (const [i, { type }] of dispositions?.entries() ?? [])
      if (rows && type === "nack") rows.get(claim.ids[i]!)!.isNacked = true;
    try {
      await committing;
    } finally {
      this.claims.delete(claim);
      this.waiting?.abort();
    }
  }

  /** The claim once for each lease that rows of it have by now. */
  leases(claim: Claim): Claim[] {
    const tokens = Array.from(this.claims.get(claim)?.values() ?? [claim], ({ token }: Pick<Row, "token">) => token);
    return Array.from(new Set(tokens), (token) => ({ ...claim, token }));
  }

  private without({ ids, payloads, token }: Claim, others: readonly Rows[]): Claim {
    const isNew = ids.map((id, i) => {
      for (const rows of others) {
        const row = rows.get(id);
        if (!row || row.isNacked || (!this.removes && Buffer.compare(row.payload, payloads[i]!) !== 0)) continue;
        row.token = token;
        return false;
      }
      return true;
    });
    return { token, ids: ids.filter((_, i) => isNew[i]), payloads: payloads.filter((_, i) => isNew[i]) };
  }
}

function rowsOf({ ids, payloads, token }: Claim): Rows {
  return new Map(ids.map((id, i) => [id, { payload: payloads[i]!, token, isNacked: false }]));
}
