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
  asBuffer,
  batchOf,
  CHANGE_METADATA,
  batchStage,
  defineMiddleware,
  eachMessage,
  field,
  integer,
  type Message,
  type MessageBatch,
  type MessageEffects,
  type MessagePart,
  type OpenContext,
  parseRowObject,
  parseTemplate,
  payloadPart,
  readChangeEvent,
  Session,
  SOURCE_PREFIX,
  sessionKey,
  silentLogger,
  systemClock,
  type TableDescription,
  Template,
  type TemplateOptions,
  templateParts,
} from "@mqb/sdk";
import * as z from "zod";
import { NEEDS_JSON, toJsonValue } from "./config.ts";
import { invalidConfig, rejected } from "./errors.ts";
import { fieldsOf, needsOmitted, omittedFields } from "./omitted.ts";
import { type Copies, describeCopies, renameInMetadata } from "./renames.ts";

const paths = z.union([z.string().transform((path) => [path]), z.array(z.string())], {
  error: "expected a field or a list of fields",
});

const editSchema = z
  .strictObject({
    set: field(
      z.record(z.string(), z.unknown()),
      {},
      {
        description:
          "Fields to add or replace. A string is a template; one that is only `${payload:…}` copies the value with its type. A missing value yields null.",
        examples: [{ status: "new", "customer.id": "${payload:customer_id}" }],
        "x-mqb-template": true,
      },
    ),
    hash: field(paths, [], {
      description: "Fields to replace with their SHA-256 in hexadecimal.",
      examples: [["email", "contacts[*].phone"]],
    }),
    hash_key: z.string().min(1).nullish().meta({
      secret: true,
      description: "Selects HMAC-SHA-256. Without a key, values that can be guessed can be recovered from their hash.",
    }),
    mask: field(paths, [], { description: "Fields whose characters are replaced with `*`." }),
    mask_keep_last: field(integer(0), 0, {
      description: "The number of final characters that `mask` keeps of a longer value.",
    }),
    remove: field(paths, [], { description: "Fields to remove." }),
    metadata: field(
      z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
      {},
      {
        description:
          "Metadata to set. A string is a template. Null or a missing value removes the key. A key with `*` and the value null removes all keys that match.",
        examples: [{ tenant: "${payload:tenant}", "mqb.kafka.*": null }],
        "x-mqb-template": true,
      },
    ),
  })
  .meta({ "x-mqb-order": NEEDS_JSON });

/** The `edit` options as a user writes them. */
export type EditConfig = z.input<typeof editSchema>;
export type EditSettings = z.output<typeof editSchema>;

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
  describe,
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

/** The top-level fields that the settings change. A path into a field changes that field. */
function fieldChanges({ set, hash, mask, remove }: EditSettings) {
  const topLevel = (paths: readonly string[]): string[] => paths.map((text) => String(parsePattern(text)[0]));
  const whole = (paths: readonly string[]): string[] =>
    topLevel(paths.filter((text) => parsePattern(text).length === 1));
  const removed = whole(remove);
  const rewritten = topLevel([...hash, ...mask, ...remove]);
  const assigned = topLevel(Object.keys(set));
  const copies = Object.entries(set).flatMap(([text, value]) => {
    const [name, ...inner] = parsePattern(text);
    const source = typeof value === "string" ? copiedPath(value, process.env) : undefined;
    const isExact = inner.length === 0 && source?.length === 1 && assigned.filter((one) => one === name).length === 1;
    return isExact && !rewritten.includes(String(name)) ? [{ name: String(name), source: String(source[0]) }] : [];
  });
  const changed = [...assigned, ...rewritten];
  const copiesOf: Copies = (field) => [
    ...(changed.includes(field) ? [] : [field]),
    ...copies.filter(({ source }) => source === field).map(({ name }) => name),
  ];
  const kept = (names: readonly string[]): string[] => names.filter((name) => !removed.includes(name));
  const obscured = kept(whole([...hash, ...mask]));
  const otherwiseChanged = [...assigned, ...topLevel([...mask, ...remove])];
  const hashed = whole(hash).filter((name) => !otherwiseChanged.includes(name));
  return {
    copiesOf,
    hasCopies: copies.length > 0,
    assigned: kept(assigned),
    replaced: kept(changed),
    obscured,
    hashed,
  };
}

function describe(table: TableDescription, settings: EditSettings): TableDescription {
  const { copiesOf, assigned, replaced, obscured, hashed } = fieldChanges(settings);
  if (replaced.length + settings.remove.length === 0) return table;
  const edited = describeCopies(table, copiesOf, assigned, replaced);
  // Digits and asterisks must not be taken for another type.
  const strings = obscured
    .filter((name) => edited.fields!.includes(name))
    .map((name) => ({ name, type: { kind: "string" as const }, nullable: true }));
  // Distinct values have distinct hashes.
  const key = table.primaryKey.map((name) => (hashed.includes(name) ? name : copiesOf(name)[0]));
  return {
    ...edited,
    columns: [...edited.columns, ...new Map(strings.map((one) => [one.name, one])).values()],
    primaryKey: edited.primaryKey.length === 0 && key.every((name) => name !== undefined) ? key : edited.primaryKey,
  };
}

function createEditor(settings: EditSettings, { clock, log, session }: Context): (message: Message) => Message {
  const options = { clock, env: process.env, counter: session.ensure(COUNTER, () => ({ next: 0 })) };
  const setters = Object.entries(settings.set).map(([text, value]) => ({
    path: exactPath(text),
    value: compileValue(value, options),
    reads: typeof value === "string" ? templateParts(value) : [],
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

  const { copiesOf, hasCopies, hashed } = fieldChanges(settings);

  /** An update can omit large values that it did not change. What is computed from one is unchanged too, not null. */
  function unchangedSetters({ metadata, payload }: Message): typeof setters {
    if (!metadata.has(CHANGE_METADATA.unchanged)) return [];
    const omitted = omittedFields(metadata, payload).map((name) => payloadPart([name]));
    const skipped = setters.filter(({ path, reads }) =>
      [...reads, ...(path.length > 1 ? [payloadPart(path)] : [])].some((part) => omitted.includes(part)),
    );
    const row = fieldsOf(payload);
    const mixed = skipped.find(
      ({ path, reads }) =>
        reads.some((part) => part.startsWith("payload") && !omitted.includes(part)) ||
        (path.length > 1 && (row.get(String(path[0])) ?? null) !== null) ||
        setters.some((other) => other.path[0] === path[0] && !skipped.includes(other)),
    );
    if (mixed) throw rejected("edit", needsOmitted(`the field ${formatPath(mixed.path)}`));
    return skipped;
  }

  /** Follows the fields that the metadata of a change event names. */
  function editChange(message: Message, skipped: typeof setters): [key: string, value: string][] {
    const renamed = new Map(
      hasCopies
        ? renameInMetadata(message.metadata, (name) => (copiesOf(name).length > 0 ? copiesOf(name) : [name]))
        : message.metadata,
    );
    // Sinks build ids from the key, and find the row of a delete by it.
    for (const name of hashed.length > 0 ? [CHANGE_METADATA.key, CHANGE_METADATA.previousKey] : []) {
      const key = [...(parseRowObject(renamed.get(name)) ?? [])];
      if (!key.some(([column]) => hashed.includes(column))) continue;
      const members = key.map(([column, value]): [string, JsonValue] => [
        column,
        value !== null && hashed.includes(column) ? hash(value, settings.hash_key) : value,
      ]);
      renamed.set(name, writeJson(new Map(members)).toString());
    }
    if (skipped.length > 0) {
      const names = [...(readChangeEvent(renamed)?.unchanged ?? []), ...skipped.map(({ path }) => path[0])];
      renamed.set(CHANGE_METADATA.unchanged, JSON.stringify([...new Set(names)]));
    }
    return [...renamed].filter(([key, value]) => value !== message.metadata.get(key));
  }

  function editPayload(batch: MessageBatch, skipped: typeof setters = []): Uint8Array {
    let payload = batch.payload(0);
    // An empty payload is a tombstone, which must reach the sink.
    if (payload.length === 0 || setters.length + rules.length === 0) return payload;
    let document = parse(payload);
    if (setters.length > 0) {
      const blocked = setters.find(({ path }) => document === null || !isSettable(document, path));
      if (blocked)
        throw rejected(
          "edit",
          `cannot set ${formatPath(blocked.path)}: its parent has another type, or the array is too short`,
        );
      // The input's own field of that name is not the result either.
      const edits = setters
        .filter((one) => !skipped.includes(one) || one.path.length === 1)
        .map((one) => ({ path: one.path, value: skipped.includes(one) ? undefined : one.value(batch) }));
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

  /** The old row of a change event has the same fields to hide. It is removed if the rules do not apply to it. */
  function editOldRow(message: Message): [key: string, value: string | undefined][] {
    const oldRow = message.metadata.get(CHANGE_METADATA.oldRow);
    if (oldRow === undefined) return [];
    try {
      const edited = editPayload(batchOf([message.with({ payload: oldRow })]));
      return [[CHANGE_METADATA.oldRow, asBuffer(edited).toString()]];
    } catch {
      return [[CHANGE_METADATA.oldRow, undefined]];
    }
  }

  return (message) => {
    const batch = batchOf([message]);
    const matches = removed.flatMap((pattern) => [...message.metadata.keys()].filter((key) => pattern.test(key)));
    const skipped = unchangedSetters(message);
    const hashesKey = hashed.length > 0 && message.metadata.has(CHANGE_METADATA.key);
    return message.with({
      payload: editPayload(batch, skipped),
      metadata: [
        ...(hasCopies || hashesKey || skipped.length > 0 ? editChange(message, skipped) : []),
        ...editOldRow(message),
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
    throw rejected("edit", "it requires a valid JSON payload", { cause });
  }
}

function exactPath(text: string): JsonPath {
  const pattern = parsePattern(text);
  if (pattern.includes(EACH))
    throw invalidConfig("edit", `invalid field path "${text}"`, { hint: "set does not support [*]" });
  return pattern as JsonPath;
}

function compileValue(value: unknown, options: TemplateOptions): Value {
  if (typeof value !== "string") {
    const constant = writeJson(toJsonValue(value));
    return () => constant;
  }
  const copied = copiedPath(value, options.env);
  if (copied) {
    const fields = compileBatchFields([dottedPath(copied)]);
    return (batch) => {
      fields.select(batch, 0);
      return fields.kind(0) === FieldKind.absent ? NULL : Buffer.from(fields.json(0));
    };
  }
  const template = new Template(value, options);
  return (batch) => writeJson(template.resolve(batch, 0) ?? null);
}

/** The path of a template that is only `${payload:…}`. */
function copiedPath(template: string, env: TemplateOptions["env"]): readonly string[] | undefined {
  const [only, second] = parseTemplate(template, env);
  const isCopy = second === undefined && typeof only === "object" && !only.filter;
  return isCopy && only.source.from === "payload" ? only.source.path : undefined;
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

/** Matches every item of an array. */
const EACH = Symbol("[*]");

export type Pattern = readonly (string | number | typeof EACH)[];

const STEP = /\.([^.[\]]+)|\[(\d{1,9})\]|\[(\*)\]|\["([^"]*)"\]/gy;

/**
 * Parses `a.b`, `items[0]`, `items[*].id` or `["a.b"]`, optionally after `$`.
 * @throws A `config` error.
 */
function parsePattern(text: string): Pattern {
  const steps = text.startsWith("[") ? text : `.${text}`;
  const body = /^\$[.[]/.test(text) ? text.slice(1) : steps;
  const matches = [...body.matchAll(STEP)];
  if (matches.map(([step]) => step).join("") !== body)
    throw invalidConfig("edit", `invalid field path "${text}"`, {
      hint: 'write name, a.b, items[0].id, items[*].id, or ["a.b"] for a key with a dot',
    });
  return matches.map(([, key, index, each, quoted]) => (each ? EACH : (key ?? quoted ?? Number(index))));
}

/** Yields the fields of `value` that match a pattern. */
function* find(value: JsonValue, pattern: Pattern, path: JsonPath = []): Generator<[JsonPath, JsonValue]> {
  const step = pattern[path.length];
  if (step === undefined) yield [path, value];
  else if (step === EACH) {
    if (isJsonArray(value)) for (const [index, item] of value.entries()) yield* find(item, pattern, [...path, index]);
  } else {
    const child = childOf(value, step);
    if (child !== undefined) yield* find(child, pattern, [...path, step]);
  }
}

/** Whether a field can be set without replacing a value on the way to it. Missing objects are created, but no arrays. */
function isSettable(value: JsonValue | undefined, [step, ...rest]: JsonPath): boolean {
  if (step === undefined) return true;
  if (value === undefined || value === null) return [step, ...rest].every((one) => typeof one === "string");
  const fits = typeof step === "string" ? isJsonObject(value) : isJsonArray(value) && step < value.length;
  return fits && isSettable(childOf(value, step), rest);
}

function childOf(value: JsonValue, step: string | number): JsonValue | undefined {
  if (typeof step === "string") return isJsonObject(value) ? value.get(step) : undefined;
  return isJsonArray(value) ? value[step] : undefined;
}
