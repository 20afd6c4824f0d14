import {
  ACCEPTED,
  DEDUPLICATED,
  errors as commonErrors,
  failed,
  kindOf,
  type MessageBatch,
  type Outcome,
  type SourcePartition,
  type SourcePosition,
} from "@mqb/sdk";
import type { Coverage } from "@mqb/sdk/unstable";

export interface WriteSetup {
  readonly target: string;
  /** See `OpenContext.stopsAtFailure`. */
  readonly stopsAtFailure: boolean;
  /** Names the messages that overwrite each other, so that their order matters. See `Coverage`. */
  readonly sequenceOf: (position: SourcePosition) => string | undefined;
  readonly onSkip: (index: number, position: SourcePosition) => void;
  readonly send: (batch: MessageBatch) => Promise<readonly Outcome[] | undefined>;
}

/**
 * Sends the messages that are not covered, and adds the written ones to their coverage. That takes one `send`, unless a
 * covered message follows an uncovered one of its sequence: whether it must be written again depends on that one's outcome.
 */
export async function writeUncovered(
  batch: MessageBatch,
  positions: readonly (SourcePosition | undefined)[],
  coverages: ReadonlyMap<SourcePartition, Coverage>,
  setup: WriteSetup,
): Promise<readonly Outcome[] | undefined> {
  if (!positions.some(Boolean)) return await setup.send(batch);
  const { sequenceOf, stopsAtFailure, target } = setup;
  const outcomes = new Array<Outcome>(batch.length).fill(DEDUPLICATED);
  for (let next = 0; next < batch.length; ) {
    const { indices, end } = nextRound(next, positions, coverages, setup);
    next = end;
    if (indices.length === 0) break;
    const results = await setup.send(indices.length === batch.length ? batch : batch.select(Uint32Array.from(indices)));
    for (const [i, index] of indices.entries()) {
      const outcome = results?.[i] ?? ACCEPTED;
      const position = positions[index];
      outcomes[index] = outcome;
      if (outcome.type !== "failed") {
        if (position) coverages.get(position.partition)!.add(position, sequenceOf(position));
      } else if (next < batch.length && (stopsAtFailure || kindOf(outcome.error, "retryable") !== "permanent")) {
        outcomes.fill(failed(commonErrors.NOT_ATTEMPTED({ target })), next);
        next = batch.length;
      }
    }
  }
  return outcomes.every((outcome) => outcome === ACCEPTED) ? undefined : outcomes;
}

/** Returns the uncovered messages from `start` up to `end`, where the next round begins. */
function nextRound(
  start: number,
  positions: readonly (SourcePosition | undefined)[],
  coverages: ReadonlyMap<SourcePartition, Coverage>,
  { sequenceOf, onSkip }: WriteSetup,
): { readonly indices: readonly number[]; readonly end: number } {
  const indices: number[] = [];
  const pendingSequences = new Set<string | undefined>();
  for (let index = start; index < positions.length; index++) {
    const position = positions[index];
    const coverage = position && coverages.get(position.partition);
    const sequence = position && sequenceOf(position);
    if (!coverage?.has(position!, sequence)) {
      indices.push(index);
      pendingSequences.add(sequence);
    } else if (sequence !== undefined && pendingSequences.has(sequence)) return { indices, end: index };
    else onSkip(index, position!);
  }
  return { indices, end: positions.length };
}
