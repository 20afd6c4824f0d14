import { hash as digestOf } from "node:crypto";
import type { Message } from "@mqb/core/plugin";
import { DEAD_LETTER } from "@mqb/sdk/commands";

type KeyName = keyof typeof DEAD_LETTER;

// Journals store ids that are derived from these keys. Changing a list would make replayed letters pending again.
const KEYS: readonly KeyName[] = ["route", "time", "error", "attempts", "position", "path", "output"];
const FIRST_RELEASE_KEYS: readonly KeyName[] = [
  "error",
  "route",
  "time",
  "code",
  "attempts",
  "position",
  "received",
  "step",
  "path",
  "output",
  "redacted",
];

/**
 * Returns the hashes under which a journal may list a letter. The first is the one to show and to record.
 *
 * The message id is not enough, because a message can fail in several outputs or more than once. A letter of version 1
 * has two hashes, because releases 0.1.0 and 0.2.0 derived different ones, and either may have replayed it.
 */
export function hashesOf(letter: Message): [string, ...string[]] {
  const hash = hashOf(letter, KEYS);
  if (letter.metadata.has(DEAD_LETTER.format)) return [hash];

  const firstHash = hashOf(letter, FIRST_RELEASE_KEYS);
  return letter.metadata.has(DEAD_LETTER.passed) ? [hash, firstHash] : [firstHash, hash];
}

function hashOf({ id, metadata, payload }: Message, keys: readonly KeyName[]): string {
  const failure = keys.map((name) => metadata.get(DEAD_LETTER[name]));
  const head = Buffer.from(JSON.stringify([id, failure]));
  return digestOf("sha256", Buffer.concat([head, payload])).slice(0, 16);
}
