import { inheritPositions, type MessageBatch, partPosition } from "@mqb/core/plugin";
import type { StageResult } from "./types.ts";

/** The last message that a portion returned: its index in the received batch, and its number among that message's parts. */
interface LastPart {
  readonly origin: number;
  readonly index: number;
}

/**
 * Gives the messages of a result, and of its further portions, the source positions of the messages that they came from.
 * @param path The config path of the stage, which distinguishes its parts from those of another one.
 */
export function withPositions(
  result: StageResult,
  received: MessageBatch,
  path: string,
  before: LastPart = { origin: -1, index: 0 },
): StageResult {
  const { positions } = received;
  const { batch, origins, rest } = result;
  if (!positions) return result;
  if (!origins) {
    inheritPositions(batch, received);
    return result;
  }
  let { origin, index } = before;
  const parts = origins.map((next) => {
    index = next === origin ? index + 1 : 0;
    origin = next;
    return index;
  });
  if (batch.length > 0) batch.positions = (at) => partPosition(positions(origins[at]!), path, parts[at]!);
  if (!rest) return result;
  const next = (max: number): StageResult => withPositions(rest.next(max), received, path, { origin, index });
  return { ...result, rest: { from: rest.from, next } };
}
