/** Implements `set` and `compute` of `edit`. */
import {
  compileBatchFields,
  dottedPath,
  FieldKind,
  formatPath,
  type JsonEditor,
  type JsonIndex,
  type JsonPath,
  NO_NODE,
  ROOT_NODE,
  spliceFields,
  writeJson,
} from "@mqb/json";
import {
  batchOf,
  type MessageBatch,
  type MessagePart,
  type OpenContext,
  Template,
  type TemplateOptions,
  templateParts,
} from "@mqb/sdk";
import { type Evaluator, expressionsOf, GrowingBuffer, parseTemplate, payloadPart } from "@mqb/sdk/unstable";
import { toJsonValue } from "../config.ts";
import { rejected } from "../errors.ts";
import { isWholeField } from "../shape.ts";
import { exactPath } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";

export type EditContext = Pick<OpenContext, "clock" | "session" | "service" | "path">;
/** Computes JSON from a message of a batch. The result is valid until the next call. */
type Value = (batch: MessageBatch, index: number) => Uint8Array;

export const FIELD_EXPRESSION = { lenient: true, isField: true };
const NULL = Buffer.from("null");

/** An entry of `set` or `compute`. */
export interface Setter {
  readonly path: JsonPath;
  readonly value: Value;
  /** The parts of the received message that the value depends on. */
  readonly reads: readonly MessagePart[];
  /** The top-level fields for which two values always give two results. */
  readonly distinguishes: readonly string[];
  /** The entries of `set` whose results it reads. */
  readonly inputs: readonly Setter[];
}

export function compileSetters(
  { set, compute }: EditSettings,
  options: TemplateOptions,
  context: EditContext,
): Setter[] {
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
    return { path: exactPath(text), value: computedValue(evaluator), reads, distinguishes, inputs };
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

/**
 * Evaluates each setter once, so that `compute` sees the same `${gen:uuid}` that is written.
 * @param batchFor Returns the batch whose message `index` a setter reads.
 * @param skipped The setters that cannot be evaluated for this message.
 */
export function applySetters(
  document: JsonEditor,
  setters: readonly Setter[],
  batchFor: (setter: Setter) => MessageBatch,
  index: number,
  skipped: readonly Setter[],
): void {
  for (const setter of setters) if (!skipped.includes(setter)) checkSettable(document.index, setter.path);

  const values: (Uint8Array | undefined)[] = [];
  for (const setter of setters) {
    const { path, inputs } = setter;
    let value: Uint8Array | undefined;
    if (skipped.includes(setter)) value = undefined;
    else if (inputs.length === 0) value = setter.value(batchFor(setter), index);
    else {
      const message = batchFor(setter).at(index);
      const edits = inputs.map((input) => ({ path: input.path, value: values[setters.indexOf(input)] }));
      const payload = spliceFields(message.payload, 0, message.payload.length, edits);
      value = setter.value(batchOf([message.with({ payload })]), 0);
    }

    values.push(value);
    // A skipped field is removed, because the input's own field of that name is not the result either.
    if (value !== undefined || path.length === 1) document.set(path, value);
  }
}

/** A field can be set if no value on the way to it would be replaced. Missing objects are created, but no arrays. */
function checkSettable(document: JsonIndex, path: JsonPath): void {
  let node = ROOT_NODE;
  for (const step of path) {
    const kind = document.kind(node);
    const isMissing = node !== ROOT_NODE && (kind === FieldKind.absent || kind === FieldKind.null);
    node = document.child(node, step);
    const fits = typeof step === "string" ? isMissing || kind === FieldKind.object : node !== NO_NODE;
    if (!fits)
      throw rejected("edit", `cannot set ${formatPath(path)}: its parent has another type, or the array is too short`);
  }
}

function computedValue(evaluator: Evaluator): Value {
  const out = new GrowingBuffer();
  let current: MessageBatch | undefined;
  return (batch, index) => {
    if (!evaluator.write) return evaluator.evaluate(batch.at(index));

    if (batch !== current) evaluator.begin?.(batch);
    current = batch;
    out.length = 0;
    evaluator.write(index, out);
    return out.written();
  };
}

function compileValue(value: unknown, options: TemplateOptions): Value {
  if (typeof value !== "string") {
    const constant = writeJson(toJsonValue(value));
    return () => constant;
  }
  const copied = copiedPath(value, options.env);
  if (copied) {
    const fields = compileBatchFields([dottedPath(copied)]);
    return (batch, index) => {
      fields.select(batch, index);
      return fields.kind(0) === FieldKind.absent ? NULL : fields.json(0);
    };
  }
  const template = new Template(value, options);
  return (batch, index) => {
    const text = template.resolve(batch, index);
    return text == null ? NULL : writeJson(text);
  };
}

/** The path of a template that is only `${payload:…}`. */
export function copiedPath(template: string, env: TemplateOptions["env"]): readonly string[] | undefined {
  const [only, second] = parseTemplate(template, env);
  const isCopy = second === undefined && typeof only === "object" && (!only.filter || only.filter === "json");
  return isCopy && only.source.from === "payload" ? only.source.path : undefined;
}
