import { Message, type Metadata } from "@mqb/sdk";
import type { PreparedLookup } from "../contract.ts";
import type { BatchWriter } from "./attempt.ts";
import type { TokenValues } from "./token-values.ts";

const FOUND: Metadata = new Map([["sqlx.found", "true"]]);
const NOT_FOUND: Metadata = new Map([["sqlx.found", "false"]]);
const EMPTY = new Uint8Array(0);

/** Replies to each message with the first row of a query. */
export function lookupWriter(lookup: PreparedLookup, values: TokenValues): BatchWriter {
  return async (batch, attempt) => {
    const encoded = values.encode(batch);
    for (const [position, error] of encoded.failed) await attempt.fail([position], error);
    await attempt.bisect(encoded.positions, encoded.rows, async (rows, positions) => {
      const results = await lookup.ask(rows, attempt.signal);
      for (const [i, position] of positions.entries())
        attempt.replies.set(
          position,
          new Message(results[i] ?? EMPTY, results[i] ? FOUND : NOT_FOUND, batch.id(position)),
        );
    });
  };
}
