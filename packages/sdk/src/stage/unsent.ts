import { ACCEPTED, batchOf, type Message, type MessageBatch, type OpenContext, type Outcome } from "@mqb/core/plugin";
import type { StageResult } from "./types.ts";

/** Longer than any backoff. The route does not say when it gives a message up, and searching for one slows every send. */
const EXPIRY_MS = 20 * 60_000;

/** What a stage has made of one message, and the sink has not accepted yet. */
export interface Unsent {
  readonly batch: MessageBatch;
  /** Indices in `batch`. */
  readonly parts: readonly number[];
  /** The combined outcome of its other parts, if it was split. */
  readonly settled: Outcome | undefined;
}

/**
 * Keeps the results of an output stage for the messages that will be sent again. A retry then repeats neither the stage's work,
 * such as a lookup or a count, nor the parts that were accepted. Messages are recognized by identity; a miss only repeats work.
 */
export class UnsentResults {
  private readonly context: Pick<OpenContext, "clock">;
  private entries = new WeakMap<Message, Unsent>();
  private size = 0;
  private expiresAt = 0;

  constructor(context: UnsentResults["context"]) {
    this.context = context;
  }

  keep(message: Message, unsent: Unsent): void {
    this.entries.set(message, unsent);
    this.size += 1;
    this.expiresAt = this.context.clock.monotonic() + EXPIRY_MS;
  }

  /** Removes and returns the entry of each message, by index, or `undefined` if none has one. */
  take(batch: MessageBatch): readonly (Unsent | undefined)[] | undefined {
    if (this.size > 0 && this.context.clock.monotonic() > this.expiresAt) {
      this.entries = new WeakMap();
      this.size = 0;
    }
    if (this.size === 0) return undefined;

    const found = Array.from(batch, (message) => {
      const entry = this.entries.get(message);
      if (this.entries.delete(message)) this.size -= 1;
      return entry;
    });
    return found.some(Boolean) ? found : undefined;
  }
}

/** Returns the result for a batch of which only the messages without an entry in `unsent` have to be processed. */
export async function resumeResult(
  batch: MessageBatch,
  unsent: readonly (Unsent | undefined)[],
  process: (batch: MessageBatch) => StageResult | Promise<StageResult>,
): Promise<StageResult> {
  const fresh = Uint32Array.from(unsent.keys()).filter((index) => !unsent[index]);
  const result: StageResult = fresh.length > 0 ? await process(batch.select(fresh)) : { batch: batchOf([]) };

  const parts = unsent.flatMap((entry, origin) => entry?.parts.map((at) => ({ from: entry.batch, at, origin })) ?? []);
  for (let at = 0; at < result.batch.length; at++) {
    parts.push({ from: result.batch, at, origin: fresh[result.origins?.[at] ?? at]! });
  }
  parts.sort((a, b) => a.origin - b.origin);

  const merged = batchOf(parts.map(({ from, at }) => from.at(at)));
  merged.sourceTimeMs = batch.sourceTimeMs;
  if (batch.locate) merged.locate = (part) => batch.locate!(parts[part]!.origin);
  if (parts.every(({ from }) => from.positions))
    merged.positions = (part) => parts[part]!.from.positions!(parts[part]!.at);

  return {
    batch: merged,
    origins: Uint32Array.from(parts, ({ origin }) => origin),
    rejected: result.rejected?.map((rejection) => ({ ...rejection, index: fresh[rejection.index]! })),
    async onSent(outcomes, signal) {
      if (!outcomes || !result.onSent) return outcomes;

      const all = outcomes.slice();
      const ofFresh = await result.onSent(
        Array.from(fresh, (index) => all[index]!),
        signal,
      );
      for (const [at, index] of fresh.entries()) all[index] = ofFresh?.[at] ?? ACCEPTED;
      return all;
    },
  };
}
