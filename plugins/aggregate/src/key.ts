import { createHash } from "node:crypto";
import { parsePath } from "@mqb/json";
import type { FieldReader, Paths } from "@mqb/reducers";
import { type Clock, Template } from "@mqb/sdk";
import { parseTemplate, type Segment } from "@mqb/sdk/unstable";
import { invalidConfig } from "./errors.ts";

/** Returns a message's key, or undefined if one of its values is missing or null. */
export type Key = (reader: FieldReader) => string | undefined;

const MESSAGE_SOURCES = ["payload", "metadata", "id", "body"];
const MAX_RECENT_KEYS = 8192;

/** Compiles the key of an entry. Throws `config` errors for a malformed template or path. */
export function compileKey(key: string | readonly string[], paths: Paths, clock: Clock): Key {
  if (typeof key !== "string") return listKey(key, paths);
  const segments = parseTemplate(key, process.env);
  if (!segments.some((segment) => typeof segment !== "string" && MESSAGE_SOURCES.includes(segment.source.from))) {
    throw invalidConfig(`the key "${key}" does not depend on the message, so all messages would share one state`, {
      hint: "write for example ${payload:sensor_id}",
    });
  }
  if (segments.some((segment) => typeof segment !== "string" && !isSimple(segment))) {
    const template = new Template(key, { clock, env: process.env, counter: { next: 0 } });
    return (reader) => template.resolve(reader.batch, reader.index);
  }
  const parts = segments.map((segment) => partOf(segment, paths));
  const [first] = parts;
  if (parts.length === 1 && first) return first;
  return (reader) => {
    let result = "";
    for (const part of parts) {
      const text = part(reader);
      if (text === undefined) return undefined;
      result += text;
    }
    return result;
  };
}

/** Encodes the values as JSON, so that different lists have different keys. */
function listKey(fields: readonly string[], paths: Paths): Key {
  const slots = fields.map((path) => paths.slot(parsePath(path)));
  if (slots.length === 1) return singleFieldKey(slots[0]!);

  return (reader) => {
    let key = "[";
    for (let i = 0; i < slots.length; i++) {
      const text = reader.keyJson(slots[i]!);
      if (text === undefined) return undefined;
      key += i === 0 ? text : `,${text}`;
    }
    return `${key}]`;
  };
}

/** Reuses recent keys. A new string for each message would have to be hashed, and stays in memory as long as its batch. */
function singleFieldKey(slot: number): Key {
  const recent = new Map<string, string>();
  return (reader) => {
    const text = reader.keyJson(slot);
    if (text === undefined) return undefined;

    const known = recent.get(text);
    if (known !== undefined) return known;

    const key = `[${text}]`;
    if (recent.size === MAX_RECENT_KEYS) recent.clear();
    if (text.length <= MAX_LENGTH) recent.set(text, key);
    return key;
  };
}

function isSimple({ source, filter }: Exclude<Segment, string>): boolean {
  if (filter === "base64" || filter === "json") return false;
  if (source.from === "metadata" || source.from === "id") return true;
  // A numeric segment can be an object key or an array index.
  return source.from === "payload" && source.path.length > 0 && !source.path.some((step) => /^\d+$/.test(step));
}

function partOf(segment: Segment, paths: Paths): Key {
  if (typeof segment === "string") return () => segment;
  const { source } = segment;
  if (source.from === "payload") {
    const slot = paths.slot(source.path);
    return (reader) => reader.keyText(slot);
  }
  if (source.from === "metadata") return ({ batch, index }) => batch.metadata(index).get(source.key);
  return ({ batch, index }) => batch.id(index);
}

/** The maximum key length of state stores. */
const MAX_LENGTH = 255;

/** The key of an entry's lease. It cannot collide with a state, because no field name is empty. */
export function leaseKey(prefix: string, into: string): string {
  return toStoreKey(prefix, "", `writer:${into}`);
}

/** The key of a partition's positions. Like that of a lease, it cannot collide with a state. */
export function positionKey(prefix: string, step: string, partition: string): string {
  return toStoreKey(prefix, "", `position:${step}:${partition}`);
}

/** The key of the messages that a step has left unacknowledged. It cannot collide with a state either. */
export function handoverKey(prefix: string, step: string): string {
  return toStoreKey(prefix, "", `unacked:${step}`);
}

/** The store key of a state. A key that is too long is hashed. */
export function toStoreKey(prefix: string, into: string, key: string): string {
  const stored = `${prefix}${into}:${key}`;
  if (stored.length <= MAX_LENGTH) return stored;
  return `${prefix}${createHash("sha256").update(`${into}:${key}`).digest("base64url")}`;
}
