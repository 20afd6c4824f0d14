import { isOnlyMasked, type Redactor } from "@mqb/config";
import { stripCredentials } from "@mqb/core/plugin";
import { DEAD_LETTER } from "@mqb/sdk/commands";
import type { FoundLetter } from "./queue.ts";
import { describeLetter, type FailureReader, isFailureKey } from "./view.ts";

/** The only character whose lower case, an `i` and a combining dot, a case-insensitive pattern does not match. */
const DOTTED_CAPITAL_I = "\u0130";

/** Whether a search can find this text in the id of a letter. */
export function fitsLetterId(search: string): boolean {
  return /^[\da-f-]+$/i.test(search);
}

/**
 * Returns a test for the letters that contain `search`, ignoring case. It compares only with redacted text, so that the number
 * of matches reveals nothing about a secret. Redacting is slow, so it first rules out letters by their stored text.
 */
export function searcher(
  search: string,
  redactor: Redactor,
  failureOf: FailureReader,
): (letter: FoundLetter) => boolean {
  const needle = search.toLowerCase();
  const contains = (text: string): boolean => text.toLowerCase().includes(needle);

  const pattern = new RegExp(RegExp.escape(needle), "iu");
  const mayContain = (stored: string): boolean =>
    pattern.test(stored) || stored.includes(DOTTED_CAPITAL_I) || !isOnlyMasked(stored);
  // The stored text has no masks, and the pattern cannot match half of a surrogate pair.
  const canRuleOut = !needle.includes("*") && needle.isWellFormed();

  return (letter) => {
    const { error, reason } = failureOf(letter);
    if (contains(error) || contains(reason) || contains(letter.id ?? "")) return true;
    if (canRuleOut && !storedTexts(letter).some(mayContain)) return false;
    return shownTexts(letter, redactor).some(contains);
  };
}

/** The texts that `shownTexts` redacts. */
function storedTexts({ message }: FoundLetter): string[] {
  const texts = [message.text(), message.id, message.metadata.get(DEAD_LETTER.position) ?? ""];
  for (const [key, value] of message.metadata)
    if (!isFailureKey(key)) texts.push(key, stripCredentials(key, value) ?? "");
  return texts;
}

function shownTexts(letter: FoundLetter, redactor: Redactor): string[] {
  const view = describeLetter(letter, redactor, letter.message.payload.length);
  const payload = view.encoding === "utf8" ? view.payload : Buffer.from(view.payload, "base64").toString();
  return [payload, view.message_id, view.position ?? "", ...Object.entries(view.metadata).flat()];
}
