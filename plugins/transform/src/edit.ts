import { isUtf8 } from "node:buffer";
import {
  compileBatchFields,
  dottedPath,
  FieldKind,
  formatPath,
  isJsonArray,
  isJsonObject,
  isLimitError,
  type JsonPath,
  type JsonValue,
  parseJson,
  spliceFields,
  writeJson,
} from "@mqb/json";
import {
  asBuffer,
  batchOf,
  batchStage,
  type CheckContext,
  defineMiddleware,
  eachMessage,
  isTemplate,
  type Message,
  type MessageBatch,
  type MessageEffects,
  type MessagePart,
  type OpenContext,
  Session,
  SOURCE_PREFIX,
  sessionKey,
  systemClock,
  Template,
  type TemplateOptions,
  templateParts,
} from "@mqb/sdk";
import { CHANGE_METADATA, readUnixTime, type TableDescription, type UnixTimeUnit } from "@mqb/sdk/tables";
import {
  compilePattern,
  declareFieldUses,
  expressionsOf,
  type FieldReference,
  FieldWatch,
  listsAllFields,
  parseTemplate,
  payloadPart,
  templateReferences,
  wildcardSource,
} from "@mqb/sdk/unstable";
import { toJsonValue } from "./config.ts";
import { type Editor, followChanges, NeedsOmitted } from "./edit-changes.ts";
import { type EditSettings, editSchema } from "./edit-options.ts";
import { errors, invalidConfig, rejected } from "./errors.ts";
import { childOf, EACH, exactPath, find, isSettable, type Pattern, parsePattern, textOf } from "./field-patterns.ts";
import { FieldHider, type HiddenValue } from "./hide-fields.ts";
import { fieldsOf } from "./omitted.ts";
import { type Copies, describeCopies, renameKeys } from "./renames.ts";
import { isWholeField } from "./shape.ts";

type Context = Pick<OpenContext, "clock" | "session" | "service" | "path">;
/** Computes JSON from a batch of one message. */
type Value = (batch: MessageBatch) => Uint8Array;

const COUNTER = sessionKey<{ next: number }>("counter");
const NULL = Buffer.from("null");
/** The items of an array in which a copy looks for the field of a path with `[*]`. */
const INSPECTED_ITEMS = 8;
const TIMESTAMP = { kind: "timestamp", precision: 6, utc: true } as const;
const MAX_LISTED = 100;
const ARITHMETIC =
  /^\$\{payload:[^}]*\} ?[*+] ?(?:\$\{payload:[^}]*\}|[\d.]+)$|^\$\{payload:[^}]*\} ?\/ ?10+$|^(?:lower|upper|trim|round|number)\(.+\)$/;
const NESTED_NAME = /^\w+(?:\.[A-Za-z_]\w*)+$/;
const FIELD_EXPRESSION = { lenient: true, isField: true };
/** `{sku}` or `{{ sku }}`, which other tools replace. */
const PLACEHOLDER = /(?<![${])\{\{? ?([A-Za-z_][\w.]*) ?\}\}?/;
const GENERATOR_CALL = /^(now|uuid)\(\)$/i;

export const edit = defineMiddleware<EditSettings>({
  description:
    "Renames, sets, computes, converts, hashes, masks, removes and selects JSON fields, in this order, and sets metadata",
  schema: editSchema,
  readOnly: true,
  effects,
  describe(table, settings, context) {
    const edited = {
      ...describe(withOptionalFields(table, settings), settings),
      ...(listsAllFields(table) && { isComplete: true }),
    };
    if (!context.routeInput?.changes) return edited;

    // The events keep their key even if it is computed, and a target without one could not apply them.
    const editor = createEditor(settings, context);
    const key = table.primaryKey.map((name) => editor.keyField(name, table.primaryKey));
    const isKept = key.length > 0 && key.every((name) => typeof name === "string" && edited.fields?.includes(name));
    return isKept ? { ...edited, primaryKey: key as string[] } : edited;
  },
  ...batchStage((settings: EditSettings, context) => ({
    ...(onlyExpects(settings)
      ? { process: (batch: MessageBatch) => ({ batch }) }
      : eachMessage(followChanges(createEditor(settings, context), settings, context))),
    watch: watchFields(settings, context),
  })),
  commands: {
    examples: [
      {
        description: "Rename one field and remove another",
        command: "mqb copy products.csv 'renamed.jsonl|edit?rename.price=amount&remove=note'",
      },
      {
        description: "Compute a field, and convert one to a number",
        command: "mqb copy products.csv 'priced.jsonl|edit?compute.gross=price*1.5&compute.id=number(id)'",
      },
      {
        description: "Add a constant and the current time",
        command: "mqb copy products.csv 'tagged.jsonl|edit?set.source=shop&set.loaded_at=${gen:now}'",
      },
      {
        description: "Hash and mask personal data",
        command:
          "mqb copy customers.jsonl 'shared.jsonl|edit?hash=email&hash_key=${HASH_KEY}&mask=card&mask_keep_last=4'",
      },
    ],
    // A replay passes the validated options, in which an absent list is empty.
    conceals: (written) =>
      ["hash", "mask", "remove", "keep"].flatMap((option) => Object(written)[option] ?? []).length > 0,
    copy(written, { movesRecords }) {
      rejectLiterals(written);
      return movesRecords && Object(written).keep != null ? { on_omitted: "fail", ...Object(written) } : written;
    },
  },
  check(settings, context) {
    createEditor(settings, { ...context, clock: systemClock, session: new Session() });
    return [];
  },
});

function onlyExpects({ expect, mask_keep_last: _count, ...changes }: EditSettings): boolean {
  return expect.length > 0 && Object.values(changes).every((value) => Object.keys(value ?? {}).length === 0);
}

/** Rejects settings that would be taken literally: `set.total=${payload:price}*2` would write the text `5*2`. */
function rejectLiterals(written: unknown): void {
  const moves = Object.entries(Object(Object(written).rename)).filter(
    ([from, to]) => /^\w+$/.test(from) && NESTED_NAME.test(String(to)),
  );
  if (moves[0]) {
    const sets = moves.map(([from, to]) => `set.${to}=\${payload:${from}}`).join("&");
    const hint = `write ${sets}&remove=${moves.map(([from]) => from).join(",")}; for a name that contains a dot, write set.["${moves[0][1]}"]`;
    throw invalidConfig("edit", `rename.${moves[0][0]} cannot move a field into an object`, { hint });
  }
  for (const [name, value] of Object.entries(Object(Object(written).set))) {
    if (typeof value === "object" && /\$\{(?:payload|metadata|gen):/.test(JSON.stringify(value))) {
      const hint = `set each member, as in set.${name}.NAME=\${payload:FIELD}`;
      throw invalidConfig("edit", `set.${name} is constant JSON, whose templates are not replaced`, { hint });
    }
    if (typeof value !== "string") continue;

    rejectPlaceholder(name, value);
    if (!ARITHMETIC.test(value)) continue;
    const hint = `write compute.${name}=${value.replace(/\$\{payload:([^}]*)\}/g, "$1")}`;
    throw invalidConfig("edit", `set.${name} is a template, which joins text and does not calculate`, { hint });
  }
}

function rejectPlaceholder(name: string, value: string): void {
  const call = GENERATOR_CALL.exec(value);
  const [text, word = ""] = call ?? PLACEHOLDER.exec(value) ?? [];
  if (text === undefined) return;

  const token = call ? `\${gen:${word.toLowerCase()}}` : `\${payload:${word}}`;
  const hint = `write ${token}; for the text itself, write it in quotes as compute.${name}`;
  throw invalidConfig("edit", `${text} in set.${name} is not a token, so it would be written literally`, { hint });
}

function effects({ wrap, rename, set, compute, metadata }: EditSettings, context: CheckContext): MessageEffects {
  const origins = new Map(Object.entries(rename).map(([from, to]) => [payloadPart([to]), payloadPart([from])]));
  if (wrap != null) origins.set(payloadPart([rename[wrap] ?? wrap]), "payload");
  const reads = (template: string): MessagePart[] => templateParts(template).map((part) => origins.get(part) ?? part);
  const writes: { [Part in MessagePart]?: MessagePart[] } = wrap == null ? {} : { payload: ["payload"] };
  for (const [part, origin] of origins) writes[part] = [origin];
  for (const [text, value] of Object.entries(set)) {
    // A nested path keeps the other members of its top-level field.
    const path = exactPath(text);
    const part = payloadPart(path);
    writes[part] = [
      ...(writes[part] ?? (path.length > 1 ? [part] : [])),
      ...(typeof value === "string" ? reads(value) : []),
    ];
  }
  const beforeCompute = { ...writes };
  for (const [text, source] of Object.entries(compute)) {
    const parts = expressionsOf(context).reads(source, FIELD_EXPRESSION);
    writes[payloadPart(exactPath(text))] = ["payload", ...parts.flatMap((part) => beforeCompute[part] ?? part)];
  }
  for (const [key, value] of Object.entries(metadata))
    if (value !== null) writes[`metadata:${key}`] = reads(String(value));
  // A field that would be null in every message is a mistake. A filter such as `default` handles the missing value.
  const templates = Object.values(set).filter((value) => typeof value === "string" && !value.includes("|"));
  return {
    writes,
    isPure: true,
    requires: templates.flatMap((value) => reads(String(value))).filter((part) => part.startsWith("metadata:")),
  };
}

function watchFields(settings: EditSettings, context: OpenContext): FieldWatch {
  const references = referencesOf(settings, context);
  const hidden = hiddenColumnsOf(settings, context);
  declareFieldUses(context, {
    reads: Object.values(settings.compute).flatMap(
      (source) => expressionsOf(context).evaluator(source, FIELD_EXPRESSION).references ?? [],
    ),
    texts: [...settings.hash, ...settings.mask].map((name) => String(parsePattern(name)[0])),
    renames: settings.rename,
  });
  return FieldWatch.of(onlyExpects(settings) ? "the target" : "edit", references, context, hidden);
}

/** The top-level fields of a received message that `hash`, `mask` and `remove` apply to. */
function hiddenColumnsOf(settings: EditSettings, context: OpenContext): FieldReference[] {
  const { wrap, rename, set, compute, hash, mask, remove } = settings;
  if (wrap != null) return [];

  const assigned = Object.keys({ ...set, ...compute }).map((text) => exactPath(text)[0]);
  const read = [
    ...Object.values(set).flatMap((value) => (typeof value === "string" ? templateParts(value) : [])),
    ...Object.values(compute).flatMap((source) => expressionsOf(context).reads(source, FIELD_EXPRESSION)),
  ];

  return [...hash, ...mask, ...remove].flatMap((name) => {
    const [column] = parsePattern(name);
    if (typeof column !== "string") return [];

    // A field that already has the name is hidden too, unless the step renames it.
    const oldNames = Object.keys(rename).filter((from) => rename[from] === column);
    const received = Object.hasOwn(rename, column) && oldNames.length > 0 ? oldNames : [...oldNames, column];
    // The source need not have a field that the step creates from others.
    const isOptional = assigned.includes(column) && !read.includes(payloadPart([column]));
    return [{ name, paths: received.map((field) => [field]), isOptional }];
  });
}

/** The fields and metadata keys that the settings expect in a received message. */
function referencesOf(settings: EditSettings, context: OpenContext): FieldReference[] {
  const { routeInput } = context;
  const { wrap, rename, set, compute, metadata } = settings;
  const assigned = Object.keys({ ...set, ...compute }).map((text) => exactPath(text)[0]);
  const setFields = Object.keys(set).map((text) => exactPath(text)[0]);
  const named = (texts: readonly string[]): FieldReference[] =>
    texts.flatMap((name) => {
      const pattern = parsePattern(name);
      const length = pattern.includes(EACH) ? INSPECTED_ITEMS : 1;
      const paths = Array.from({ length }, (_, item) => pattern.map((step) => (step === EACH ? item : step)));
      return assigned.includes(pattern[0] as string) ? [] : [{ name, paths }];
    });
  const templates = [...Object.values(set), ...Object.values(metadata)].filter((value) => typeof value === "string");
  // A change stream may start with deletes, or with the rows of another table.
  const isUniform = !routeInput?.changes;
  const consumes =
    isUniform &&
    routeInput?.advances === true &&
    routeInput.redelivery === "durable" &&
    !context.fieldChecks?.atEnd?.onlyTypos;
  const read = [
    ...named([...settings.hash, ...settings.mask]).map((one) => ({ ...one, isUrgent: isUniform })),
    ...[...named(settings.keep), ...templates.flatMap(templateReferences)].map((one) => ({
      ...one,
      isUrgent: consumes,
    })),
    ...Object.values(compute)
      .flatMap((source) => expressionsOf(context).evaluator(source, FIELD_EXPRESSION).references ?? [])
      .filter(({ paths }) => !paths.some(([name]) => setFields.includes(name)))
      .map((one) => ({ ...one, isUrgent: consumes && !one.isOptional })),
    ...named(settings.remove),
    ...named(Object.keys(settings.epoch)),
    ...settings.expect.flatMap(templateReferences),
    ...named(settings.expect.filter((text) => !isTemplate(text))).map((path) => ({ ...path, isOptional: true })),
  ];
  const oldNames = new Map<unknown, string>(Object.entries(rename).map(([from, to]) => [to, from]));
  const beforeRename = (path: JsonPath): JsonPath => path.map((step, at) => (at === 0 && oldNames.get(step)) || step);
  const all: FieldReference[] = [
    ...Object.keys(rename).map((name) => ({ name, paths: [[name]], newName: rename[name] })),
    ...read.map((one) => ({ ...one, paths: one.paths.map(beforeRename) })),
  ];
  const received = all.filter(({ key, paths }) => key !== undefined || paths.every(([name]) => name !== wrap));
  // A route only warns, so it need not wait for a sparse field.
  return context.fieldChecks?.atEnd ? received : received.map((one) => ({ ...one, isUrgent: !one.isOptional }));
}

/** The top-level fields that the settings change. A path into a field changes that field. */
function fieldChanges({ set, compute, epoch, hash, mask, remove }: EditSettings) {
  const topLevel = (paths: readonly string[]): string[] => paths.map((text) => String(parsePattern(text)[0]));
  const whole = (paths: readonly string[]): string[] =>
    topLevel(paths.filter((text) => parsePattern(text).length === 1));
  const removed = whole(remove);
  const rewritten = topLevel([...Object.keys(epoch), ...hash, ...mask, ...remove]);
  const assigned = topLevel([...Object.keys(set), ...Object.keys(compute)]);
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
  const times = kept(whole(Object.keys(epoch))).filter((name) => !obscured.includes(name));
  // Distinct values have distinct hashes and times.
  const stillUnique = [...whole(hash), ...times].filter((name) => !otherwiseChanged.includes(name));
  return {
    copiesOf,
    assigned: kept(assigned),
    replaced: kept(changed),
    obscured,
    times,
    stillUnique,
  };
}

/** Counts the optional fields of `expect` as present in each file, so that no later step reports a file without them. */
function withOptionalFields(table: TableDescription, { expect }: EditSettings): TableDescription {
  const optional = expect.filter((text) => !isTemplate(text)).map((text) => String(parsePattern(text)[0]));
  const headers = table.headers?.map(({ file, fields }) => ({ file, fields: [...fields, ...optional] }));
  return headers ? { ...table, headers } : table;
}

function describe(received: TableDescription, settings: EditSettings): TableDescription {
  const table = describeEdited(received, settings);
  if (settings.keep.length === 0) return table;
  const paths = settings.keep.map(exactPath);
  const whole = (name: string): string[] => (paths.some((path) => path.length === 1 && path[0] === name) ? [name] : []);
  const fields = [...new Set(paths.map(([name]) => String(name)))];
  const kept = describeCopies(table, whole, fields);
  return { ...kept, fields, columns: fields.flatMap((name) => kept.columns.filter((column) => column.name === name)) };
}

function describeEdited(received: TableDescription, settings: EditSettings): TableDescription {
  const input = settings.wrap == null ? received : describeWrapped(received, settings.wrap);
  const renames = new Map(Object.entries(settings.rename));
  const table = renames.size === 0 ? input : describeCopies(input, (name) => [renames.get(name) ?? name], []);
  const { copiesOf, assigned, replaced, obscured, times, stillUnique } = fieldChanges(settings);
  if (replaced.length + settings.remove.length === 0) return table;
  const edited = describeCopies(table, copiesOf, assigned, replaced);
  // Digits and asterisks must not be taken for another type.
  const strings = obscured
    .filter((name) => edited.fields!.includes(name))
    .map((name) => ({ name, type: { kind: "string" as const }, nullable: true }));
  // The strings of a change stream or a collection are not inspected for times.
  const timestamps = times
    .filter((name) => edited.fields!.includes(name))
    .map((name) => ({ name, type: TIMESTAMP, nullable: true }));
  const nameOf = (name: string): string | undefined => (stillUnique.includes(name) ? name : copiesOf(name)[0]);
  const key = table.primaryKey.map(nameOf);
  return {
    ...edited,
    columns: [
      ...edited.columns,
      ...new Map([...strings, ...timestamps].map((column) => [column.name, column])).values(),
    ],
    primaryKey: edited.primaryKey.length === 0 && key.every((name) => name !== undefined) ? key : edited.primaryKey,
    uniqueKeys: renameKeys(table.uniqueKeys, nameOf),
  };
}

function describeWrapped({ name }: TableDescription, field: string): TableDescription {
  return { name, columns: [{ name: field, type: { kind: "string" }, nullable: true }], primaryKey: [] };
}

function wrapPayload(message: Message, field: string): Message {
  if (!isUtf8(message.payload)) throw rejected("edit", "cannot wrap a payload that is not UTF-8");
  return message.with({ payload: writeJson(new Map([[field, asBuffer(message.payload).toString()]])) });
}

/** An entry of `set` or `compute`. */
interface Setter {
  readonly path: JsonPath;
  readonly value: Value;
  /** The parts of the received message that the value depends on. */
  readonly reads: readonly MessagePart[];
  /** The top-level fields for which two values always give two results. */
  readonly distinguishes: readonly string[];
  /** The entries of `set` whose results it reads. */
  readonly inputs: readonly Setter[];
}

function compileSetters({ set, compute }: EditSettings, options: TemplateOptions, context: Context): Setter[] {
  const assigned = Object.entries(set).map(
    ([text, value]): Setter => ({
      path: exactPath(text),
      value: compileValue(value, options),
      reads: typeof value === "string" ? templateParts(value) : [],
      distinguishes: typeof value === "string" ? wholeFieldsOf(value, options.env) : [],
      inputs: [],
    }),
  );

  const computed = Object.entries(compute).map(([text, source]): Setter => {
    const evaluator = expressionsOf(context).evaluator(source, FIELD_EXPRESSION);
    const fields = evaluator.fields ?? [];
    const inputs = assigned.filter(({ path }) => fields.includes(String(path[0])));
    const received = fields.filter((name) => !inputs.some(({ path }) => path.length === 1 && path[0] === name));
    const reads = [...received.map((name) => payloadPart([name])), ...inputs.flatMap((input) => input.reads)];
    if (source.includes("$root")) reads.push("payload");
    if (expressionsOf(context).reads(source, FIELD_EXPRESSION).includes("generated")) reads.push("generated");
    const { distinguishes = [] } = evaluator;
    return { path: exactPath(text), value: (batch) => evaluator.evaluate(batch.at(0)), reads, distinguishes, inputs };
  });

  return [...assigned, ...computed];
}

/** The top-level fields whose whole value a template contains. */
function wholeFieldsOf(template: string, env: TemplateOptions["env"]): string[] {
  return parseTemplate(template, env).flatMap((segment) => {
    const path = typeof segment === "object" && segment.source.from === "payload" ? segment.source.path : [];
    const [name] = path;
    return name !== undefined && isWholeField(path, name) ? [name] : [];
  });
}

/** Evaluates each setter once, so that `compute` sees the same `${gen:uuid}` that is written. */
function evaluateSetters(
  setters: readonly Setter[],
  batchFor: (setter: Setter) => MessageBatch,
): Map<Setter, Uint8Array> {
  const values = new Map<Setter, Uint8Array>();
  for (const setter of setters) {
    let batch = batchFor(setter);
    if (setter.inputs.length > 0) {
      const payload = batch.payload(0);
      const edits = setter.inputs.map((input) => ({ path: input.path, value: values.get(input) }));
      batch = batchOf([batch.at(0).with({ payload: spliceFields(payload, 0, payload.length, edits) })]);
    }
    values.set(setter, setter.value(batch));
  }
  return values;
}

function createEditor(settings: EditSettings, context: Context): Editor {
  const { clock, session } = context;
  const options = { clock, env: process.env, counter: session.ensure(COUNTER, () => ({ next: 0 })) };
  const setters = compileSetters(settings, options, context);
  const metadata = Object.entries(settings.metadata).map(
    ([key, value]) =>
      [
        key,
        value === null ? undefined : new Template(String(value), options),
        readsWrapped(templateParts(String(value))),
      ] as const,
  );
  const removed = Object.keys(settings.metadata)
    .filter((key) => key.includes("*") && settings.metadata[key] === null)
    .map(toKeyPattern);
  const hider = new FieldHider(settings);
  const epochs = Object.entries(settings.epoch).map(([text, unit]) => ({ unit, pattern: parsePattern(text) }));
  const select = createSelector(settings);

  /** An update can omit large values that it did not change. What is computed from one is unchanged too, not null. */
  function unchangedSetters({ payload }: Message, omittedNames: readonly string[]): Setter[] {
    const omitted = omittedNames.map((name) => payloadPart([name]));
    const skipped = setters.filter(({ path, reads }) =>
      [...reads, ...(path.length > 1 ? [payloadPart(path)] : [])].some(
        (part) => part === "payload" || omitted.includes(part),
      ),
    );
    const row = fieldsOf(payload);
    const mixed = skipped.find(
      ({ path, reads }) =>
        reads.some((part) => part.startsWith("payload") && !omitted.includes(part)) ||
        (path.length > 1 && (row.get(String(path[0])) ?? null) !== null) ||
        setters.some((other) => other.path[0] === path[0] && !skipped.includes(other)),
    );
    if (mixed) throw new NeedsOmitted(`the field ${formatPath(mixed.path)}`);
    return skipped;
  }

  /** Whether these parts are fields of the received payload, which `wrap` has turned into a string. */
  function readsWrapped(parts: readonly MessagePart[]): boolean {
    const { wrap, rename } = settings;
    if (wrap == null || parts.includes(payloadPart([rename[wrap] ?? wrap]))) return false;
    return parts.some((part) => part.startsWith("payload:"));
  }

  function editPayload(
    batch: MessageBatch,
    skipped: Setter[] = [],
    unwrapped = batch,
    hidden?: HiddenValue[],
  ): Uint8Array {
    let payload = batch.payload(0);
    // An empty payload is a tombstone, which must reach the sink.
    if (payload.length === 0 || (setters.length + epochs.length === 0 && hider.isEmpty)) return payload;
    let document = parse(payload);
    if (setters.length > 0) {
      const evaluated = setters.filter((setter) => !skipped.includes(setter));
      const blocked = evaluated.find(({ path }) => document === null || !isSettable(document, path));
      if (blocked)
        throw rejected(
          "edit",
          `cannot set ${formatPath(blocked.path)}: its parent has another type, or the array is too short`,
        );
      const values = evaluateSetters(evaluated, ({ reads }) => (readsWrapped(reads) ? unwrapped : batch));
      // A skipped field is removed, because the input's own field of that name is not the result either.
      const edits = setters
        .filter((setter) => values.has(setter) || setter.path.length === 1)
        .map((setter) => ({ path: setter.path, value: values.get(setter) }));
      payload = spliceFields(payload, 0, payload.length, edits);
      if (epochs.length > 0 || !hider.isEmpty) document = parse(payload);
    }

    const times = epochs.flatMap(({ pattern, unit }) =>
      Array.from(find(document, pattern), ([path, value]) => ({ path, value: toInstant(value, unit, path) })),
    );
    if (times.length > 0) {
      payload = spliceFields(payload, 0, payload.length, times);
      if (!hider.isEmpty) document = parse(payload);
    }

    const edits = hider.editsOf(document, hidden);
    return edits.length === 0 ? payload : spliceFields(payload, 0, payload.length, edits);
  }

  const rename = createRenamer(new Map(Object.entries(settings.rename)));
  const { copiesOf, assigned } = fieldChanges(settings);
  const dropped = settings.remove.map(parsePattern).flatMap((pattern) => (pattern.length === 1 ? pattern : []));
  const selected = settings.keep.map((text) => exactPath(text)[0]);
  const isWritten = (name: string): boolean =>
    !dropped.includes(name) && (selected.length === 0 || selected.includes(name));

  return {
    edit(received, omittedFields = []) {
      if (settings.wrap != null && omittedFields.length > 0) throw new NeedsOmitted("wrap");

      const message = rename(settings.wrap == null ? received : wrapPayload(received, settings.wrap));
      const batch = batchOf([message]);
      const unwrapped = settings.wrap == null ? batch : batchOf([received]);
      const omitted = omittedFields.map((name) => renamedField(settings, name));
      const skipped = omitted.length === 0 ? [] : unchangedSetters(message, omitted);
      const unchanged = [
        ...omitted.filter((name) => !assigned.includes(name)),
        ...skipped.map(({ path }) => `${path[0]}`),
      ];

      const matches = removed.flatMap((pattern) => [...message.metadata.keys()].filter((key) => pattern.test(key)));
      const hidden: HiddenValue[] = [];
      return {
        payload: select(editPayload(batch, skipped, unwrapped, hidden), message),
        hidden,
        unchanged: unchanged.filter(isWritten),
        metadata: [
          ...matches.map((key) => [key, undefined] as const),
          ...metadata.map(
            ([key, template, isWrapped]) => [key, template?.resolve(isWrapped ? unwrapped : batch, 0)] as const,
          ),
        ],
      };
    },

    editKey(key, fields) {
      const needed = setters.filter(({ path }) => fields.includes(`${path[0]}`)).flatMap((one) => [one, ...one.inputs]);
      const skipped = setters.filter((setter) => !needed.includes(setter));
      return fieldsOf(editPayload(batchOf([rename(key)]), skipped));
    },

    copiesOf(field) {
      const name = renamedField(settings, field);
      return copiesOf(name).length > 0 ? copiesOf(name) : [name];
    },

    recomputes(column) {
      const name = renamedField(settings, column);
      const isRecomputed = setters.some(({ path, reads }) => path[0] === name && reads.includes(payloadPart([name])));
      return isRecomputed && isWritten(name) && !settings.mask.some((text) => parsePattern(text)[0] === name);
    },

    keyField: keyFieldOf(settings, setters),
  };
}

function renamedField({ rename }: EditSettings, name: string): string {
  return Object.hasOwn(rename, name) ? rename[name]! : name;
}

/** Implements `Editor.keyField`. */
function keyFieldOf(settings: EditSettings, setters: readonly Setter[]): Editor["keyField"] {
  const lossy = [...settings.mask, ...settings.remove].map(parsePattern);
  const hashed = settings.hash.map(parsePattern);
  const kept = settings.keep.map(exactPath);
  const isPrefix = (a: Pattern, b: Pattern): boolean => a.every((step, at) => step === EACH || step === b[at]);
  const touches = (patterns: readonly Pattern[], path: JsonPath): boolean =>
    patterns.some((pattern) => isPrefix(pattern, path) || isPrefix(path, pattern));
  const survives = (path: JsonPath): boolean =>
    !touches(lossy, path) && (kept.length === 0 || kept.some((selected) => isPrefix(selected, path)));

  const written = Object.keys({ ...settings.set, ...settings.compute }).map(exactPath);
  const copies = Object.entries(settings.set).flatMap(([text, value]) => {
    const path = exactPath(text);
    const source = typeof value === "string" ? copiedPath(value, process.env) : undefined;
    const isFinal =
      !Object.hasOwn(settings.compute, text) && written.filter((one) => touches([one], path)).length === 1;
    return source && isFinal && survives(path) ? [{ path, source }] : [];
  });

  /** Another formula might give a row different keys in different events, or two rows the same key. */
  const isComputedFromKey = (name: string, key: readonly string[]): boolean => {
    // With `a = a + b` and `b = a + b`, each formula alone could be reversed, but the two together cannot.
    const parts = key
      .map((column) => renamedField(settings, column))
      .filter((column) => column === name || !written.some(([first]) => first === column))
      .map((column) => payloadPart([column]));
    const own = setters.filter(({ path }) => path[0] === name);
    return own.every(
      ({ path, reads, distinguishes, inputs }) =>
        path.length === 1 &&
        distinguishes.includes(name) &&
        inputs.every((input) => own.includes(input) || !input.reads.includes(payloadPart([name]))) &&
        reads.every((part) => parts.includes(part) || part === `metadata:${CHANGE_METADATA.table}`),
    );
  };

  return (column, key) => {
    if (settings.wrap != null) {
      const path = [renamedField(settings, settings.wrap)];
      return survives(path) && !touches(hashed, path) ? null : undefined;
    }

    const name = renamedField(settings, column);
    if (survives([name]) && isComputedFromKey(name, key)) return name;

    const own = copies.filter(({ source }) => isWholeField(source, name));
    const copy = own.find(({ path }) => path.length === 1);
    if (copy) return `${copy.path[0]}`;
    const isNested = own.some(({ path }) => !touches(hashed, path)) && !written.some(([first]) => first === name);
    return isNested ? null : undefined;
  };
}

/** Implements `keep`. A field that a change event lacks stays absent, because null would overwrite the stored value. */
function createSelector({ keep, on_omitted }: EditSettings): (payload: Uint8Array, message: Message) => Uint8Array {
  const paths = keep.map(exactPath);
  if (paths.some((path) => path.some((step) => typeof step === "number")))
    throw invalidConfig("edit", "keep cannot select an item of an array", {
      hint: "copy the item to a field first, as in set.first=${payload:items.0}",
    });
  const select = (
    value: JsonValue | undefined,
    rests: readonly JsonPath[],
    isChange: boolean,
  ): JsonValue | undefined => {
    if (rests.some((rest) => rest.length === 0) || (isChange && value === undefined))
      return isChange ? value : (value ?? null);
    if (value !== undefined && isJsonArray(value)) return value.map((item) => select(item, rests, isChange) ?? null);
    const members = [...new Set(rests.map(([name]) => String(name)))].flatMap((name) => {
      const inner = rests.filter(([first]) => first === name).map((rest) => rest.slice(1));
      const member = select(value === undefined ? undefined : childOf(value, name), inner, isChange);
      return member === undefined ? [] : [[name, member] as const];
    });
    return new Map(members);
  };
  return (payload, { metadata }) => {
    if (paths.length === 0 || payload.length === 0) return payload;
    const row = parse(payload);
    if (!isJsonObject(row) && !isJsonArray(row)) throw rejected("edit", "keep requires a JSON object");
    const omitted = on_omitted === "fail" ? unselected(row, paths, "") : [];
    if (omitted.length > 0) throw errors.FIELDS_OMITTED({ fields: [...new Set(omitted)].slice(0, MAX_LISTED) });
    return writeJson(select(row, paths, metadata.has(CHANGE_METADATA.operation))!);
  };
}

/** The fields of `value` that `paths` do not cover, as `remove` takes them. `at` is the path of `value`. */
function unselected(value: JsonValue, paths: readonly JsonPath[], at: string): string[] {
  if (value === null || paths.some((path) => path.length === 0)) return [];
  if (isJsonArray(value)) return value.flatMap((item) => unselected(item, paths, `${at}[*]`));
  if (!isJsonObject(value)) return [at];
  return [...value].flatMap(([name, member]) => {
    const inner = paths.filter(([first]) => first === name).map((path) => path.slice(1));
    const path = /^[^.[\]]+$/.test(name) ? `${at}${at && "."}${name}` : `${at}["${name}"]`;
    return inner.length === 0 ? [path] : unselected(member, inner, path);
  });
}

/** Renames top-level fields of the payload. */
function createRenamer(renames: ReadonlyMap<string, string>): (message: Message) => Message {
  if (renames.size === 0) return (message) => message;
  if (new Set(renames.values()).size < renames.size)
    throw invalidConfig("edit", "rename gives two fields the same name");
  const nameOf = (name: string): string => renames.get(name) ?? name;

  function renamed(json: Uint8Array): Buffer {
    const row = parse(json);
    if (!isJsonObject(row)) throw rejected("edit", "rename requires a JSON object");
    const taken = [...renames].find(([from, to]) => row.has(from) && row.has(to) && !renames.has(to));
    if (taken)
      throw rejected("edit", `cannot rename "${taken[0]}": the field "${taken[1]}" exists; rename that one too`);
    return writeJson(new Map(Array.from(row, ([name, value]) => [nameOf(name), value])));
  }

  return (message) => (message.payload.length === 0 ? message : message.with({ payload: renamed(message.payload) }));
}

/** `*` matches any characters. Only a pattern that starts with `mqb.src.` removes the position, which sinks may need. */
function toKeyPattern(text: string): { test(key: string): boolean } {
  if (!text.includes("*")) return { test: (key) => key === text };

  const pattern = compilePattern(`^${wildcardSource(text)}$`);
  const removesPosition = text.startsWith(SOURCE_PREFIX);
  return { test: (key) => (removesPosition || !key.startsWith(SOURCE_PREFIX)) && pattern.test(key) };
}

function parse(payload: Uint8Array): JsonValue {
  try {
    // A duplicate key would let a value escape redaction.
    return parseJson(payload, { duplicateKeys: "reject" });
  } catch (cause) {
    if (isLimitError(cause)) throw cause;
    throw rejected("edit", "it requires a valid JSON payload", { cause });
  }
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
  return (batch) => {
    const text = template.resolve(batch, 0);
    return text == null ? NULL : writeJson(text);
  };
}

/** The path of a template that is only `${payload:…}`. */
function copiedPath(template: string, env: TemplateOptions["env"]): readonly string[] | undefined {
  const [only, second] = parseTemplate(template, env);
  const isCopy = second === undefined && typeof only === "object" && (!only.filter || only.filter === "json");
  return isCopy && only.source.from === "payload" ? only.source.path : undefined;
}

/** Implements `epoch`. An empty string is null, as an empty cell of a CSV file is. */
function toInstant(value: JsonValue, unit: UnixTimeUnit, path: JsonPath): Uint8Array {
  if (value === null || value === "") return NULL;

  const instant = readUnixTime(textOf(value), unit)?.toString();
  if (instant !== undefined) return writeJson(instant);
  throw rejected("edit", `the field ${formatPath(path)} is not a Unix time in ${unit}`, {
    hint: "set its epoch to s, ms, us or ns; it must be a number within the years 1 to 9999",
  });
}
