import type { Disposition } from "@mqb/core/plugin";
import type { Claim } from "../contract.ts";

/** Payloads by id. */
type Rows = Map<string, Uint8Array>;

/** Of a queue that `repeats`: keeps rows from being given out again while their messages are on their way. */
export class UnderWay {
  private readonly claims = new Map<Claim, Rows>();
  private wake: (() => void) | undefined;

  /** Claims until there is a new row, or none at all. Each claim with rows is under way until it is settled. */
  async next(claim: () => Promise<Claim>, stop: AbortSignal): Promise<Claim> {
    for (;;) {
      // Taken before the question: its answer may still have rows that are deleted meanwhile.
      const before = [...this.claims.values()];
      const found = await claim();
      const fresh = without(found, before);
      if (fresh.ids.length > 0) this.claims.set(fresh, new Map(fresh.ids.map((id, i) => [id, fresh.payloads[i]!])));
      if (fresh.ids.length > 0 || found.ids.length === 0) return fresh;
      if (this.claims.size === before.length && !stop.aborted) await this.oneSettled(stop);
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
    for (const [i, { type }] of dispositions?.entries() ?? []) if (type === "nack") rows?.delete(claim.ids[i]!);
    try {
      await committing;
    } finally {
      this.claims.delete(claim);
      this.wake?.();
    }
  }

  private oneSettled(stop: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.wake = undefined;
        stop.removeEventListener("abort", done);
        resolve();
      };
      this.wake = done;
      stop.addEventListener("abort", done);
    });
  }
}

/** An id that comes with another payload is another message. */
function without(claim: Claim, others: readonly Rows[]): Claim {
  const isNew = (_: unknown, i: number): boolean => {
    for (const rows of others) {
      const payload = rows.get(claim.ids[i]!);
      if (payload && Buffer.compare(payload, claim.payloads[i]!) === 0) return false;
    }
    return true;
  };
  return { ...claim, ids: claim.ids.filter(isNew), payloads: claim.payloads.filter(isNew) };
}
