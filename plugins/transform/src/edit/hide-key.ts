/** Hides the key of a Kafka record if it is, or contains, a hashed or masked field. */
import { tryParse } from "@mqb/json";
import { type MiddlewareContext, sessionKey } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import type { EditSettings } from "./options.ts";
import { errors } from "../errors.ts";
import { type HiddenValues, MIN_PART_LENGTH, scalarsOf } from "./hidden-values.ts";
import { hide } from "./hide-fields.ts";

export const KEY = "mqb.kafka.key";
export const BINARY_KEY = "mqb.kafka.key_base64";
const CONTROL = /\p{Cc}/u;

/** Counts the keys of this run by what they contained. */
interface History {
  /** The value of a hashed field. */
  hashed: number;
  /** A masked value, or a hidden one among other text. */
  mixed: number;
  /** No hidden value. */
  unrelated: number;
}

const HISTORY = sessionKey<History>("hidden keys");

export class KeyHider {
  private readonly settings: EditSettings;
  /** Whether the target writes the key. If it does not, no key is a reason to reject a record. */
  private readonly isWritten: boolean;
  private readonly history: History;

  constructor(settings: EditSettings, { below, routeOutput, session }: MiddlewareContext<unknown>) {
    this.settings = settings;
    this.isWritten = ![Object(below), routeOutput].some((output) => output?.ignoresKey || output?.payloadOnly);
    this.history = session.ensure(HISTORY, () => ({ hashed: 0, mixed: 0, unrelated: 0 }));
  }

  /**
   * @param name `KEY` or `BINARY_KEY`.
   * @param payload The edited payload.
   * @throws A permanent error if the key would be masked, cannot be edited, or may be a hidden value that the record lacks.
   */
  apply(name: string, key: string, values: HiddenValues, payload: Uint8Array): string {
    const { record_key: declared } = this.settings;
    if (declared === "keep") return key;
    if (declared === "hash") return encode(name, hide("hash", key, this.settings));

    // A short key that a visible field has too equals a hidden one by chance, as the id 30 does the age 30.
    const isChance = key.length < MIN_PART_LENGTH && values.get(key) !== undefined && isField(key, payload);
    const replaced = isChance ? key : this.replace(name, key, values);
    if (replaced === key) return this.likeEarlierKeys(name, key, values, payload);

    this.history[name === KEY && values.get(key)?.action === "hash" ? "hashed" : "mixed"] += 1;
    return replaced;
  }

  /** Replaces the hidden values in a key, and nothing else. */
  replace(name: string, key: string, values: HiddenValues): string {
    const isBinary = name === BINARY_KEY || (CONTROL.test(key) && !values.get(key));
    const decoded = name === KEY ? key : readBase64(key)?.toString();
    if (decoded === undefined) {
      if (this.isWritten) throw errors.INVALID_KEY({ key: name });
      // The target ignores the key, but a dead letter would show it.
      return "";
    }

    const { text, found } = values.replaceIn(decoded, isBinary);
    if (!found[0]) return key;
    if (!this.isWritten) return encode(name, text);

    if (isBinary) throw errors.BINARY_KEY({ field: found[0].name });
    const masked = found.find(({ action }) => action === "mask");
    if (masked) throw errors.MASKED_KEY({ field: masked.name, key: name });
    return text;
  }

  /**
   * Treats a key that repeats no hidden field as most earlier keys were. In a topic keyed by an address, a tombstone or a record
   * without the field would otherwise reveal the address, and get another key than the other records.
   */
  private likeEarlierKeys(name: string, key: string, values: HiddenValues, payload: Uint8Array): string {
    const { hashed, mixed, unrelated } = this.history;
    const wereHidden = hashed + mixed > unrelated;
    const isUnknown = hashed + mixed + unrelated === 0 && values.isEmpty;
    const isVisible = (wereHidden || isUnknown) && isField(key, payload);
    if (isVisible || !values.isEmpty) this.history.unrelated += 1;
    if (isVisible) return key;

    if (wereHidden && hashed >= mixed && name === KEY) return hide("hash", key, this.settings);
    if ((wereHidden || isUnknown) && this.isWritten) throw errors.UNKNOWN_KEY({});
    return key;
  }
}

function isField(text: string, payload: Uint8Array): boolean {
  return scalarsOf(tryParse(payload) ?? null).includes(text);
}

function encode(name: string, text: string): string {
  return name === KEY ? text : Buffer.from(text).toString("base64");
}
