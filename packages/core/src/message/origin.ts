import { type Message, RECEIVED_PREFIX } from "./message.ts";

/** The prefix of metadata that describes where a message was read. It is valid for one hop only. */
export const SOURCE_PREFIX = "mqb.src.";
/** Distinguishes the parts of one source message: the part's index, or indexes joined by dots after several splits. */
export const SOURCE_PART = `${SOURCE_PREFIX}part`;
/** Identifies one pass over a snapshot. Rows are numbered per pass, because another pass may find other rows. */
export const SOURCE_SNAPSHOT = `${SOURCE_PREFIX}snapshot`;

export const IDENTITY_KEY = "mqb.id";
export const CHANGE_PREFIX = "mqb.change.";
const CHANGE_OPERATION = `${CHANGE_PREFIX}operation`;
const CHANGE_OLD_ROW = `${CHANGE_PREFIX}old_row`;

/** Whether a key is in a list of keys and prefixes that end with `*`. Only prefixes in `mqb.src.` match such keys. */
export function matchesKey(patterns: readonly string[], key: string): boolean {
  return patterns.some((pattern) => {
    if (!pattern.endsWith("*")) return pattern === key;
    return key.startsWith(pattern.slice(0, -1)) && key.startsWith(SOURCE_PREFIX) === pattern.startsWith(SOURCE_PREFIX);
  });
}

/**
 * Adds to a message that replaces `original` the metadata that it lacks and that later steps depend on: the source
 * position, `mqb.id` and the change event, without which a delete would be written as a row. A result that was derived
 * with `Message.with` inherits only the position, because it lacks the other keys deliberately. A new payload never gets or keeps
 * the original's old row, which could reveal the values that were removed from it.
 *
 * @param originKeys `InputCapabilities.originKeys` of the route's input.
 */
export function inheritOrigin(result: Message, original: Message, originKeys: readonly string[] = []): Message {
  const from = original.metadata;
  if (from.size === 0) return result;
  const own = result.metadata;
  if (from === own && !own.has(CHANGE_OLD_ROW)) return result;
  const inherited: [string, string | undefined][] = [];
  for (const [key, value] of from) {
    if (key === CHANGE_OLD_ROW && result.payload !== original.payload) {
      if (own.get(key) === value) inherited.push([key, undefined]);
      continue;
    }
    if (own.has(key) || key.startsWith(RECEIVED_PREFIX)) continue;
    if (key === SOURCE_PART || matchesKey(originKeys, key)) inherited.push([key, value]);
    else if (key === IDENTITY_KEY || (key.startsWith(CHANGE_PREFIX) && !own.has(CHANGE_OPERATION))) {
      if (own.size === 0 || result.id !== original.id) inherited.push([key, value]);
    }
  }
  return inherited.length > 0 ? result.with({ metadata: inherited }) : result;
}
