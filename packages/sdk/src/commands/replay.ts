import type { OpenContext, SessionKey } from "@mqb/core/plugin";

/**
 * What a replayed dead letter does to a stored record with the same key, which may be newer than the letter.
 * - `inserts`: the sink obeys {@link onlyInserts}.
 * - `overwrites`: the sink cannot tell whether the key exists, so it gets a letter only from a forced replay.
 */
export type ReplayEffect = "inserts" | "overwrites";

/** Set in the session of a sink by the command that opens it. A plugin may have its own copy of the SDK, so it is registered. */
export const ONLY_INSERTS: SessionKey<true> = Symbol.for("@mqb/sdk only inserts");

/** Whether the sink must change no stored record, and fail a message whose key exists with `replayErrors.MAY_OVERWRITE`. */
export function onlyInserts({ session }: Pick<OpenContext, "session">): boolean {
  return session.has(ONLY_INSERTS);
}
