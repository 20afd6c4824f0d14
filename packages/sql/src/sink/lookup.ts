import { describeError, errors, kindOf, Message, type Metadata, replied } from "@mqb/sdk";
import type { PreparedLookup } from "../contract/statements.ts";
import type { BatchWriter } from "./attempt.ts";
import type { TokenValues } from "./rows/token-values.ts";
import type { Warnings } from "./warnings.ts";

const FOUND: Metadata = new Map([["sqlx.found", "true"]]);
const NOT_FOUND: Metadata = new Map([["sqlx.found", "false"]]);
const EMPTY = new Uint8Array(0);

/**
 * Replies to each message with the first row of a query.
 * @param writesTo The target, if the query writes. A rejected write then fails with `MQB_LOOKUP_WRITE_REJECTED`.
 */
export function lookupWriter(
  lookup: PreparedLookup,
  values: TokenValues,
  warnings: Warnings,
  writesTo?: string,
): BatchWriter {
  return async (batch, attempt) => {
    const encoded = values.encode(batch);
    for (const [position, error] of encoded.failed) await attempt.fail([position], error);
    await attempt.write(encoded.positions, encoded.rows, async (rows, positions) => {
      const results = await lookup.execute(rows, attempt.signal);
      for (const [i, position] of positions.entries()) {
        const reply = new Message(results[i] ?? EMPTY, results[i] ? FOUND : NOT_FOUND, batch.id(position));
        attempt.results.set(position, replied(reply));
      }
    });
    if (writesTo === undefined || attempt.stopped) return;
    for (const [position, cause] of attempt.failures) {
      if (kindOf(cause, "retryable") !== "permanent") continue;
      warnings.report("rejected_writes", describeError(cause), batch, position);
      attempt.failures.set(position, errors.LOOKUP_WRITE_REJECTED({ target: writesTo }, { cause }));
    }
  };
}
