import type { Compressor } from "@mqb/codecs";
import type { RejectedRecord } from "@mqb/formats";
import { ACCEPTED, failed, isMqbError, type MessageBatch, MqbError, type Outcome, sessionKey } from "@mqb/sdk";

/** The CSV columns that a sink has written, for a target whose header cannot be read after a reconnect. */
export const WRITTEN_COLUMNS = sessionKey<readonly string[]>("CSV columns");

/** Returns one outcome per message, or undefined if none was rejected. */
export function outcomesOf(
  batch: MessageBatch,
  rejected: readonly RejectedRecord[],
  draining: boolean,
): readonly Outcome[] | undefined {
  if (rejected.length === 0) return undefined;
  const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
  for (const { index, error } of rejected) outcomes[index] = failed(draining ? fatalInDrain(error) : error);
  return outcomes;
}

/** Compresses the chunks as members, if there is a codec. */
export async function compressChunks(
  chunks: readonly Buffer[],
  compressor: Compressor | undefined,
): Promise<readonly Buffer[]> {
  if (!compressor || chunks.length === 0) return chunks;
  const members = await compressor.compress(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks));
  return members as readonly Buffer[];
}

/** Fails a drain at once on an error that reopening the same file cannot fix. */
function fatalInDrain(error: unknown): unknown {
  if (!isMqbError(error) || error.kind !== "connection") return error;
  return new MqbError(error.code, "config", error.message, error.hint === undefined ? {} : { hint: error.hint });
}
