import {
  ACCEPTED,
  type Clock,
  type EndpointStatus,
  type Logger,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/core/plugin";
import { redeliveryKey } from "../dlq/recent-letters.ts";
import { closeAll, flushAll, statusOf } from "../structural/lifecycle.ts";
import { type Part, sendParts } from "../structural/send-parts.ts";
import type { AcceptedCache, Legs } from "./accepted-cache.ts";
import { combine, mayBeRedelivered } from "./combine.ts";

export interface FanoutSetup {
  readonly legs: readonly Publisher[];
  readonly accepted: AcceptedCache;
  readonly route: string;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Sends each batch to all legs concurrently, skipping legs that already accepted a message. */
export class FanoutPublisher implements Publisher {
  private readonly setup: FanoutSetup;
  private multipleReplies = 0;

  constructor(setup: FanoutSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { legs, clock } = this.setup;
    const known = this.recall(batch);
    const wanted = legs.map((_, leg) => (known ? notAccepted(known, leg) : undefined));
    const parts = legs.flatMap((publisher, leg): Part[] => {
      const positions = wanted[leg];
      if (positions?.length === 0) return [];
      return [{ publisher, path: `[${leg}]`, batch: positions ? batch.select(positions) : batch }];
    });
    const results = await sendParts(parts, signal, clock);
    if (!known && results.every((one) => one === undefined)) return undefined;
    let next = 0;
    const byLeg = wanted.map((positions, leg) => {
      if (!positions) return results[next++];
      const outcomes = known!.map((one) => one?.[leg] ?? ACCEPTED);
      if (positions.length === 0) return outcomes;
      const part = results[next++];
      positions.forEach((at, i) => {
        outcomes[at] = part ? part[i]! : ACCEPTED;
      });
      return outcomes;
    });
    return this.conclude(batch, byLeg);
  }

  flush(): Promise<void> {
    return flushAll(this.setup.legs);
  }

  close(): Promise<void> {
    return closeAll(this.setup.legs);
  }

  status(): EndpointStatus {
    return statusOf("fanout", new Map(this.setup.legs.map((leg, index) => [`[${index}]`, leg])));
  }

  /** Returns the earlier outcomes per message, or undefined if there are none. */
  private recall(batch: MessageBatch): (Legs | undefined)[] | undefined {
    const { accepted, clock } = this.setup;
    if (accepted.size === 0) return undefined;
    accepted.evict(clock.monotonic());
    const keys = Array.from({ length: batch.length }, (_, index) => redeliveryKey(batch, index));
    const known = keys.map((key) => accepted.get(key));
    if (known.every((one) => one === undefined)) return undefined;
    // Evict after all lookups, because a batch may contain identical messages.
    known.forEach((one, index) => {
      if (one) accepted.forget(keys[index]!);
    });
    return known;
  }

  private conclude(batch: MessageBatch, byLeg: readonly (readonly Outcome[] | undefined)[]): readonly Outcome[] {
    const { accepted, clock } = this.setup;
    let ignored = 0;
    const outcomes = Array.from({ length: batch.length }, (_, index) => {
      const legs = byLeg.map((one) => one?.[index] ?? ACCEPTED);
      const outcome = combine(legs);
      if (mayBeRedelivered(outcome)) {
        const had = legs.map((one) => (one.type === "failed" ? undefined : one));
        if (had.some((one) => one !== undefined))
          accepted.remember(redeliveryKey(batch, index), had, clock.monotonic());
      } else if (legs.filter((one) => one.type === "replied").length > 1) ignored++;
      return outcome;
    });
    if (ignored > 0) this.sayIgnored(ignored);
    return outcomes;
  }

  private sayIgnored(count: number): void {
    const { log, route } = this.setup;
    const level = this.multipleReplies === 0 ? "warn" : "debug";
    this.multipleReplies += count;
    log[level](`several legs of the fanout replied to ${count} message(s): only the first reply is used`, { route });
  }
}

/** Returns the indices that this leg has not accepted, or undefined if it has accepted none. */
function notAccepted(known: readonly (Legs | undefined)[], leg: number): Uint32Array | undefined {
  const positions: number[] = [];
  known.forEach((one, index) => {
    if (one?.[leg] === undefined) positions.push(index);
  });
  return positions.length === known.length ? undefined : Uint32Array.from(positions);
}
