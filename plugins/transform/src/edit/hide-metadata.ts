/** Hides the copies of a hashed or masked value that a message has in its key, its headers and its id. */
import { idFromText, Message, type MessageId, type Metadata, type MiddlewareContext } from "@mqb/sdk";
import { ChangeStep, idFromHex, RECEIVED_PREFIX } from "@mqb/sdk/unstable";
import type { EditSettings } from "./options.ts";
import { errors } from "../errors.ts";
import { HiddenValues, MIN_PART_LENGTH } from "./hidden-values.ts";
import { digest, type HiddenValue } from "./hide-fields.ts";
import { BINARY_KEY, KEY, KeyHider } from "./hide-key.ts";

/** By these, a target orders or deduplicates messages, so two different values must not become one. */
const IDENTITY = /^(?:mqb\.(?:src\.)?sqs.message_group_id|mqb\.id|amqp_message_id|nats-msg-id)$/i;
/** The metadata that sources and steps add, as opposed to a sender's headers. A number in it is a setting or a position. */
const SYSTEM = /^(?:mqb\.|amqp_(?!header\.|user_id)|http_)/;
/** Positions, types and the names of tables equal a field only by chance. `ChangeStep` edits the metadata of change events. */
const STRUCTURAL =
  /^(?:mqb\.(?:src\.(?!http_|amqp_routing|mqtt_topic|nats_subject|redis_channel|zeromq_topic|sqs_message)|change\.|schema|kafka\.topic$)|mq_bridge\.|(?:postgres|mysql|mongodb)\.|http_(?:method|version)$)|content.type$/i;
const NUMBER = /^-?[\d.]+$/;
/** A header this short, such as `version: 1`, is a copy of a field only if it is named after it. */
const MAX_CHANCE_LENGTH = 3;
const UUID_LENGTH = 36;

export class MetadataHider {
  private readonly settings: EditSettings;
  private readonly keys: KeyHider;

  constructor(settings: EditSettings, context: MiddlewareContext<unknown>) {
    this.settings = settings;
    this.keys = new KeyHider(settings, context);
  }

  /** Whether a message has a place for a copy. If not, `apply` would return it unchanged. */
  mayHaveCopies(metadata: Metadata, hidden: readonly HiddenValue[]): boolean {
    for (const name of metadata.keys()) if (!STRUCTURAL.test(name)) return true;
    return hidden.some(({ value }) => typeof value === "string" && value.length >= UUID_LENGTH);
  }

  /**
   * Gives each copy of a value what the field got. A sender's header stays marked as the sender's.
   * @throws A permanent error if a key cannot be hidden.
   */
  apply(message: Message, hidden: readonly HiddenValue[]): Message {
    const entries = [...message.metadata].filter(([name]) => !STRUCTURAL.test(name));
    const values = new HiddenValues(hidden, this.settings);
    let metadata: Map<string, string> | undefined;
    let hidesId = values.get(message.id) !== undefined;
    for (const [name, text] of entries) {
      const isKey = name === KEY || name === BINARY_KEY;
      const replaced = isKey ? this.hideKey(name, message, hidden, values) : hideHeader(name, text, values);
      if (replaced === text) continue;

      metadata ??= new Map(message.metadata);
      metadata.set(name, replaced);
      if (metadata.has(RECEIVED_PREFIX + name)) metadata.set(RECEIVED_PREFIX + name, replaced);
      // No source derives an id from a key.
      hidesId ||= !isKey && idFromText(text) === message.id;
    }
    if (!metadata && !hidesId) return message;
    return new Message(message.payload, metadata ?? message.metadata, hidesId ? this.hideId(message.id) : message.id);
  }

  /** For an id that its source has derived from a hidden value, in a way that is easy to reverse. */
  hideId(id: MessageId): MessageId {
    return idFromHex(digest(id, this.settings).slice(0, 32));
  }

  private hideKey(name: string, message: Message, hidden: readonly HiddenValue[], values: HiddenValues): string {
    const key = message.metadata.get(name)!;
    if (!ChangeStep.isEvent(message.metadata)) return this.keys.apply(name, key, values, message.payload);
    // `ChangeStep` has edited the key of an event, so a short value that is left in it is another column's.
    return this.keys.replace(name, key, new HiddenValues(hidden, this.settings, MIN_PART_LENGTH));
  }
}

function hideHeader(name: string, value: string, values: HiddenValues): string {
  if (values.isEmpty) return value;
  if (SYSTEM.test(name) && !IDENTITY.test(name) && NUMBER.test(value)) return value;

  const { text, found } = values.replaceIn(value);
  if (!found[0] || (value.length <= MAX_CHANCE_LENGTH && !isNamedAfter(name, found[0]))) return value;

  const masked = IDENTITY.test(name) && found.find(({ action }) => action === "mask");
  if (masked) throw errors.MASKED_KEY({ field: masked.name, key: name });
  return text;
}

/** Whether a header such as `x-card-cvv` ends with the last name of a field such as `card.cvv`. */
function isNamedAfter(header: string, { name }: HiddenValue): boolean {
  const words = (text: string): string => `-${text.toLowerCase().replace(/[^\p{L}\p{N}]+/gu, "-")}`;
  return words(header).endsWith(words(name.split(".").at(-1)!));
}
