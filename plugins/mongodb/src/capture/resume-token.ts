import type { Collection, Document, MongoClient } from "mongodb";
import type { Config } from "../config.ts";
import { eventPosition, type Position, timeOf, tokenPosition } from "../position.ts";

export interface Token {
  readonly _data: string;
}

/** How long one read waits for a change, or for a dropped collection, outside a drain. */
export const AWAIT_MS = 500;

/**
 * Returns the current cluster time. The second read waits until the first is majority-committed, so a later snapshot is
 * at least as recent as an earlier token.
 */
export function awaitMajority(client: MongoClient, collection: Collection): Promise<bigint> {
  return client.withSession({ causalConsistency: true }, async (session) => {
    for (const level of ["local", "majority"] as const)
      await collection.findOne({}, { session, readConcern: { level }, projection: { _id: 1 }, raw: true });
    return session.operationTime?.toBigInt() ?? 0n;
  });
}

/** Returns a token that precedes every change made after this call. */
export async function currentToken(collection: Collection, config: Config): Promise<Token> {
  const stream = collection.watch([{ $project: { _id: 1 } }], { maxAwaitTimeMS: 1 });
  try {
    await stream.tryNext();
    return { _data: tokenPosition((stream.resumeToken as Token)._data, config)._data! };
  } finally {
    await stream.close();
  }
}

/**
 * Reverses `tokenPosition`. If the event is not found, as after an upgrade that changes the format of tokens, the result
 * repeats the changes of its transaction.
 */
export async function findToken(
  collection: Collection,
  { _data, event }: Position,
  signal: AbortSignal,
): Promise<Token> {
  const start = { _data: _data! };
  if (event === undefined) return start;

  const options = { startAfter: start, maxAwaitTimeMS: AWAIT_MS };
  const stream = collection.watch<Document, { _id: Token; operationType: string }>(
    [{ $project: { operationType: 1 } }],
    options,
  );
  try {
    for (;;) {
      signal.throwIfAborted();
      const change = await stream.tryNext();
      const token = change?._id ?? (stream.resumeToken as Token);
      if (eventPosition(token._data) === event) return token;
      if (timeOf(token._data) > timeOf(start._data) || change?.operationType === "invalidate") return start;
    }
  } finally {
    await stream.close();
  }
}
