import {
  ACCEPTED,
  errors,
  failed,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { isExhausted } from "@mqb/sdk/unstable";
import { range } from "./batch/join.ts";
import { isSkipped, sendPart } from "./composite.ts";

export interface Portions {
  readonly publisher: Publisher;
  readonly context: OpenContext;
  /** Names the sender in errors. */
  readonly target: string;
  /** The most messages in one send. */
  readonly size: number;
  /** Waits until `count` messages may follow the `started` ones. An error fails the rest of the batch. */
  readonly admit?: (count: number, started: number) => Promise<Error | undefined>;
}

/** Sends a batch in portions, one after another, until a failure blocks the later ones. */
export async function sendPortions(
  batch: MessageBatch,
  portions: Portions,
  signal: AbortSignal,
): Promise<readonly Outcome[]> {
  const { publisher, context, size, admit } = portions;
  const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
  for (let from = 0; from < batch.length; from += size) {
    const to = Math.min(batch.length, from + size);
    const error = await admit?.(to - from, from);
    if (error) return outcomes.fill(failed(error), from);

    const part = { publisher, path: context.path, batch: batch.select(range(from, to)) };
    let ofRest: Outcome | undefined;
    for (const [offset, outcome] of ((await sendPart(part, signal)) ?? []).entries()) {
      outcomes[from + offset] = outcome;
      ofRest ??= outcomeOfRest(outcome, portions);
    }
    if (ofRest) return outcomes.fill(ofRest, to);
  }
  return outcomes;
}

/** If no further portion may follow a message with this outcome, returns the outcome of their messages. */
function outcomeOfRest(outcome: Outcome, { context, target }: Portions): Outcome | undefined {
  if (outcome.type !== "failed") return undefined;
  if (isSkipped(outcome)) return outcome;

  const kind = kindOf(outcome.error, "retryable");
  const blocksLater = kind === "permanent" ? context.stopsAtFailure : context.keepsOrder;
  if (blocksLater) return failed(errors.NOT_ATTEMPTED({ target }));

  const isSinkUnusable = kind !== "permanent" && kind !== "retryable" && !isExhausted(outcome.error);
  return isSinkUnusable ? outcome : undefined;
}
