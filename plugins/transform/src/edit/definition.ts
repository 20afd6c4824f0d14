import { createHash, createHmac } from "node:crypto";
import {
  canonicalJson,
  compileBatchFields,
  dottedPath,
  type FieldEdit,
  FieldKind,
  formatPath,
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonPath,
  type JsonValue,
  parseJson,
  spliceFields,
  writeJson,
} from "@mqb/json";
import {
  batchOf,
  batchStage,
  defineMiddleware,
  eachMessage,
  type Message,
  type MessageBatch,
  type MessageEffects,
  type MessagePart,
  type OpenContext,
  parseTemplate,
  payloadPart,
  Session,
  sessionKey,
  silentLogger,
  SOURCE_PREFIX,
  systemClock,
  Template,
  type TemplateOptions,
  templateParts,
} from "@mqb/sdk";
import { errors } from "../errors.ts";
import { toJsonValue } from "../json-value.ts";
import { type EditSettings, editSchema } from "./config.ts";
import { EACH, find, isSettable, parsePattern } from "./paths.ts";

type Context = Pick<OpenContext, "clock" | "log" | "session">;
/** Computes JSON from a batch of one message. */
type Value = (batch: MessageBatch) => Uint8Array;

const COUNTER = sessionKey<{ next: number }>("counter");
const NULL = Buffer.from("null");

export const edit = defineMiddleware<EditSettings>({
  description:
    "Sets, hashes, masks and removes JSON fields, in this order, and sets metadata. Other bytes are unchanged",
  schema: editSchema,
  readOnly: true,
  effects,
  ...batchStage((settings: EditSettings, context) => eachMessage(createEditor(settings, context))),
  check(settings) {
    createEditor(settings, { clock: systemClock, log: silentLogger, session: new Session() });
    return [];
  },
});

function effects({ set, metadata }: EditSettings): MessageEffects {
  const writes: { [Part in MessagePart]?: MessagePart[] } = {};
  for (const [text, value] of Object.entries(set)) {
    // A nested path keeps the other members of its top-level field.
    const part = payloadPart(exactPath(text));
    writes[part] = [...(writes[part] ?? [part]), ...(typeof value === "string" ? templateParts(value) : [])];
  }
  for (const [key, value] of Object.entries(metadata))
    if (value !== null) writes[`metadata:${key}`] = templateParts(String(value));
  return { writes };
}

function createEditor(settings: EditSettings, { clock, log, session }: Context): (message: Message) => Message {
  const options = { clock, env: process.env, counter: session.ensure(COUNTER, () => ({ next: 0 })) };
  const setters = Object.entries(settings.set).map(([text, value]) => ({
    path: exactPath(text),
    value: compileValue(value, options),
  }));
  const metadata = Object.entries(settings.metadata).map(
    ([key, value]) => [key, value === null ? undefined : new Template(String(value), options)] as const,
  );
  const removed = Object.keys(settings.metadata)
    .filter((key) => key.includes("*") && settings.metadata[key] === null)
    .map(toKeyPattern);
  const rules = (["hash", "mask", "remove"] as const).flatMap((action) =>
    settings[action].map((text) => ({ action, text, pattern: parsePattern(text), isChecked: false })),
  );
  const replacement = {
    hash: (value: JsonValue) => (value === null ? NULL : writeJson(hash(value, settings.hash_key))),
    mask: (value: JsonValue) => (value === null ? NULL : writeJson(mask(value, settings.mask_keep_last))),
    remove: () => undefined,
  };

  function editPayload(batch: MessageBatch): Uint8Array {
    let payload = batch.payload(0);
    // An empty payload is a tombstone, which must reach the sink.
    if (payload.length === 0 || setters.length + rules.length === 0) return payload;
    let document = parse(payload);
    if (setters.length > 0) {
      const blocked = setters.find(({ path }) => document === null || !isSettable(document, path));
      if (blocked) throw errors.EDIT_BLOCKED({ path: formatPath(blocked.path) });
      const edits = setters.map(({ path, value }) => ({ path, value: value(batch) }));
      payload = spliceFields(payload, 0, payload.length, edits);
      if (rules.length > 0) document = parse(payload);
    }
    const edits: FieldEdit[] = [];
    for (const rule of rules) {
      const before = edits.length;
      for (const [path, value] of find(document, rule.pattern))
        edits.push({ path, value: replacement[rule.action](value) });
      if (!rule.isChecked && edits.length === before)
        log.warn(`edit.${rule.action}: the first message has no field "${rule.text}"; check its spelling`);
      rule.isChecked = true;
    }
    return edits.length === 0 ? payload : spliceFields(payload, 0, payload.length, edits);
  }

  return (message) => {
    const batch = batchOf([message]);
    const matches = removed.flatMap((pattern) => [...message.metadata.keys()].filter((key) => pattern.test(key)));
    return message.with({
      payload: editPayload(batch),
      metadata: [
        ...matches.map((key) => [key, undefined] as const),
        ...metadata.map(([key, template]) => [key, template?.resolve(batch, 0)] as const),
      ],
    });
  };
}

/** `*` matches any characters. Only a pattern that starts with `mqb.src.` removes the position, which sinks may need. */
function toKeyPattern(text: string): RegExp {
  const source = text.replace(/[\\^$.+?()[\]{}|]/g, "\\$&").replaceAll("*", ".*");
  return new RegExp(`^${text.startsWith(SOURCE_PREFIX) ? "" : "(?!mqb\\.src\\.)"}${source}$`, "s");
}

function parse(payload: Uint8Array): JsonValue {
  try {
    // A duplicate key would let a value escape redaction.
    return parseJson(payload, { duplicateKeys: "reject" });
  } catch (cause) {
    throw errors.NOT_JSON({ middleware: "edit" }, { cause });
  }
}

function exactPath(text: string): JsonPath {
  const pattern = parsePattern(text);
  if (pattern.includes(EACH)) throw errors.EDIT_PATH({ path: text }, { hint: "set does not support [*]" });
  return pattern as JsonPath;
}

function compileValue(value: unknown, options: TemplateOptions): Value {
  if (typeof value !== "string") {
    const constant = writeJson(toJsonValue(value));
    return () => constant;
  }
  const [only, second] = parseTemplate(value, options.env);
  if (second === undefined && typeof only === "object" && only.source.from === "payload" && !only.filter) {
    const fields = compileBatchFields([dottedPath(only.source.path)]);
    return (batch) => {
      fields.select(batch, 0);
      return fields.kind(0) === FieldKind.absent ? NULL : Buffer.from(fields.json(0));
    };
  }
  const template = new Template(value, options);
  return (batch) => writeJson(template.resolve(batch, 0) ?? null);
}

/** A number is hashed as its digits, so that it matches the same value from a CSV file. */
function hash(value: JsonValue, key: string | null | undefined): string {
  return (key == null ? createHash("sha256") : createHmac("sha256", key)).update(textOf(value)).digest("hex");
}

function mask(value: JsonValue, keepLast: number): string {
  if (typeof value === "boolean" || isJsonObject(value) || isJsonArray(value)) return "****";
  const characters = Array.from(textOf(value));
  const hidden = characters.length > keepLast ? characters.length - keepLast : characters.length;
  return "*".repeat(hidden) + characters.slice(hidden).join("");
}

function textOf(value: JsonValue): string {
  if (typeof value === "string") return value;
  return value instanceof JsonNumber ? value.text : canonicalJson(value).toString();
}
