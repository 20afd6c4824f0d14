import type { Disposition } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { AckTracker, firstNack, type Span } from "../src/index.ts";
import type { NackPolicy } from "../src/source/ack-tracker.ts";

/** Returns a generator of integers below a limit, which depends only on the seed. */
function seeded(seed: number): (limit: number) => number {
  let state = seed;
  return (limit) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
}

/** Drives a tracker whose items are the offsets of their first messages, and checks it against one state per message. */
class Model {
  readonly tracker: AckTracker<number>;
  readonly messages: ("queued" | "inFlight" | "acked")[] = [];
  /** The uncommitted deliveries in order, and whether each one still counts. */
  readonly deliveries = new Map<Span<number>, boolean>();
  readonly abandoned: Span<number>[] = [];
  private readonly policy: NackPolicy;
  /** The position that a source would have stored. */
  private position = 0;
  private rewinds = 0;

  constructor(policy: NackPolicy) {
    this.policy = policy;
    this.tracker = new AckTracker(policy);
  }

  deliver(count: number): void {
    this.deliveries.set(this.tracker.deliver(this.messages.length, count), true);
    this.messages.push(...Array<"inFlight">(count).fill("inFlight"));
  }

  enqueue(count: number): void {
    this.tracker.enqueue(this.messages.length, count);
    this.messages.push(...Array<"queued">(count).fill("queued"));
  }

  skip(): void {
    this.store(this.tracker.skip(this.messages.push("acked")));
  }

  take(max: number): void {
    const span = this.tracker.take(max);
    expect(span ? span.item + span.from : -1).toBe(this.messages.indexOf("queued"));
    if (!span) return;
    const [from, to] = [span.item + span.from, span.item + span.to];
    expect(to - from).toBeLessThanOrEqual(max);
    expect(new Set(this.messages.slice(from, to))).toEqual(new Set(["queued"]));
    this.messages.fill("inFlight", from, to);
    this.deliveries.set(span, true);
  }

  settlePart(span: Span<number>, count: number): void {
    this.store(this.tracker.settlePart(span, count));
    const from = span.item + span.from;
    if (this.deliveries.get(span)) this.messages.fill("acked", from, from + count);
  }

  settle(span: Span<number>, nacked: number | undefined): void {
    const isCurrent = this.deliveries.get(span);
    this.deliveries.delete(span);
    this.store(this.tracker.settle(span, nacked));
    const settled = nacked === undefined ? "acked" : "nacked";
    expect(span.state).toBe(isCurrent ? settled : "stale");
    if (!isCurrent) return;
    const [from, to] = [span.item + span.from, span.item + span.to];
    this.messages.fill("acked", from, to);
    if (nacked === undefined) return;
    this.messages.fill("queued", from + nacked, to);
    if (this.policy === "rewind") this.forget();
  }

  rewind(): void {
    this.tracker.rewind();
    this.forget();
  }

  requeueInFlight(): void {
    this.tracker.requeueInFlight();
    for (const [at, state] of this.messages.entries()) if (state === "inFlight") this.messages[at] = "queued";
    this.abandoned.push(...this.deliveries.keys());
    this.deliveries.clear();
  }

  check(): void {
    const { tracker, messages, prefix } = this;
    expect({
      position: this.position,
      epoch: tracker.epoch,
      isEmpty: tracker.isEmpty,
      hasQueued: tracker.hasQueued,
      queued: tracker.queued.reduce((sum, { from, to }) => sum + to - from, 0),
      inFlight: [...tracker.inFlight],
    }).toEqual({
      position: prefix,
      epoch: this.rewinds,
      isEmpty: prefix === messages.length,
      hasQueued: messages.includes("queued"),
      queued: messages.filter((state) => state === "queued").length,
      inFlight: [...this.deliveries.keys()],
    });
  }

  private get prefix(): number {
    const first = this.messages.findIndex((state) => state !== "acked");
    return first < 0 ? this.messages.length : first;
  }

  private store(acked: Span<number> | undefined): void {
    if (!acked) return;
    expect(acked.item + acked.to).toBeGreaterThan(this.position);
    this.position = acked.item + acked.to;
  }

  private forget(): void {
    this.messages.length = this.prefix;
    this.rewinds += 1;
    for (const span of this.deliveries.keys()) this.deliveries.set(span, false);
  }
}

function step(model: Model, random: (limit: number) => number): void {
  const choice = random(50);
  if (choice < 4) model.deliver(1 + random(6));
  else if (choice < 8) model.enqueue(1 + random(6));
  else if (choice < 9) model.skip();
  else if (choice < 20) model.take(1 + random(4));
  else if (choice < 21) model.rewind();
  else if (choice < 22) model.requeueInFlight();
  else {
    const spans = choice < 24 ? model.abandoned : [...model.deliveries.keys()];
    const span = spans[random(Math.max(1, spans.length))];
    if (!span) return;
    const acked = span.ackedTo - span.from;
    const open = span.to - span.ackedTo;
    if (choice >= 40) model.settlePart(span, acked + random(open + 1));
    else model.settle(span, open > 0 && random(4) === 0 ? acked + random(open) : undefined);
  }
}

describe("AckTracker", () => {
  it.each(["rewind", "requeue"] as const)("matches a model under random operations, with the policy %s", (policy) => {
    const seeds = process.env["MQB_TEST_NIGHTLY"] ? 1000 : 20;
    for (let seed = 1; seed <= seeds; seed++) {
      const model = new Model(policy);
      const random = seeded(seed);
      try {
        for (let i = 0; i < 150; i++) {
          step(model, random);
          model.check();
        }
      } catch (cause) {
        throw new Error(`failed with seed ${seed}`, { cause });
      }
    }
  });

  it("advances over an empty delivery when it or a later one is acked, and never moves back to it", () => {
    const tracker = new AckTracker<string>("rewind");
    const first = tracker.deliver("first", 0);
    const second = tracker.deliver("second", 0);
    const third = tracker.deliver("third", 2);
    expect(tracker.settle(first, undefined)?.item).toBe("first");
    expect(tracker.settle(third, undefined)?.item).toBe("third");
    expect(tracker.settle(second, undefined)).toBeUndefined();
    expect(tracker.isEmpty).toBe(true);
  });
});

describe("firstNack", () => {
  it("finds only nacks", () => {
    const ack: Disposition = { type: "ack" };
    const nack: Disposition = { type: "nack" };
    expect([undefined, [ack], [nack], [ack, nack, nack]].map(firstNack)).toEqual([undefined, undefined, 0, 1]);
  });
});
