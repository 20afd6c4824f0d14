import {
  type BatchFields,
  compileBatchFields,
  compileFields,
  type FieldEdit,
  FieldKind,
  isJsonObject,
  type JsonValue,
  numberText,
  parsePath,
  spliceFields,
  writeJson,
} from "@mqb/json";
import type { MessageBatch, MessagePart } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import {
  type ByteSink,
  type FieldReference,
  GrowingBuffer,
  type ObjectMember,
  type ObjectShape,
  payloadPart,
} from "@mqb/sdk/unstable";
import type { MappingRule } from "./config.ts";
import { toJsonValue } from "./config.ts";
import { invalidConfig } from "./errors.ts";
import { type Failure, keySegment, parseFailure } from "./failure.ts";
import { fieldsOf } from "./omitted.ts";
import { type Copies, describeCopies } from "./renames.ts";
import { isWholeField } from "./shape.ts";

interface Rule {
  readonly key: string;
  readonly parts: readonly string[];
  /** The path as configured. */
  readonly path: string;
  readonly steps: ReturnType<typeof parsePath>;
  readonly default: Buffer | undefined;
  readonly required: boolean;
}

/** An output field with a rule, child fields, or both. */
interface OutputField {
  readonly name: string;
  /** `"name":` after a brace and after a comma. */
  readonly opening: Buffer;
  readonly next: Buffer;
  rule: number;
  readonly children: OutputField[];
}

const OPEN = 0x7b;
const CLOSE = 0x7d;
const NO_RULE = -1;
const KINDS = ["", "null", "boolean", "boolean", "number", "string", "object", "array"];

/**
 * @param sortsFields Whether the output has its fields by name, and not in the order of the rules.
 * @throws A `config` error for the first invalid rule.
 */
export function compileMapping(mapping: Readonly<Record<string, MappingRule>>, sortsFields = true): Mapping {
  const rules = Object.entries(mapping).map(([key, rule]) => compileRule(key, rule));
  return new Mapping(rules, sortsFields);
}

/** Checks one rule of a mapping. Throws a `config` error. */
export function checkRule(key: string, rule: MappingRule): void {
  compileRule(key, rule);
}

/** The part of a message that a rule reads. An invalid path, which `checkRule` reports, stands for the whole payload. */
export function partRead(rule: MappingRule): MessagePart {
  try {
    return payloadPart(parsePath(typeof rule === "string" ? rule : rule.path));
  } catch {
    return "payload";
  }
}

/** Builds documents from payload fields. Values are copied as bytes, without building a tree. */
export class Mapping {
  failure: Failure | undefined;
  /** Whether an absent input field leaves each output field either absent or unaffected. */
  readonly keepsAbsence: boolean;
  private readonly rules: readonly Rule[];
  private readonly sortsFields: boolean;
  /** The top-level copies of each input field, with the one of the same name first. */
  private readonly copies = new Map<string, string[]>();
  private readonly requiredRules: readonly number[];
  private readonly located: BatchFields;
  private readonly outputFields: OutputField[];

  constructor(rules: readonly Rule[], sortsFields: boolean) {
    this.rules = rules;
    this.sortsFields = sortsFields;
    this.located = compileBatchFields(rules.map(({ steps }) => steps));
    this.outputFields = buildOutputFields(rules);
    if (sortsFields) sortOutputFields(this.outputFields);
    this.requiredRules = [...rules.keys()].filter(
      (index) => rules[index]!.required && rules[index]!.default === undefined,
    );
    for (const { key, parts, steps } of rules) {
      const [source] = steps;
      const isExtended = rules.some((other) => other.parts.length > 1 && other.parts[0] === key);
      if (parts.length > 1 || steps.length > 1 || typeof source !== "string" || isExtended) continue;
      const others = this.copiesOf(source);
      this.copies.set(source, key === source ? [key, ...others] : [...others, key]);
    }
    this.keepsAbsence = rules.every(
      (rule) => rule.default === undefined && rule.parts.length === 1 && rule.steps.length > 0,
    );
  }

  /** The first copy of each top-level input field. */
  get renames(): Record<string, string> {
    return Object.fromEntries(Array.from(this.copies, ([field, [first = field]]) => [field, first]));
  }

  get references(): FieldReference[] {
    return this.rules.map((rule) => ({ name: rule.path, paths: [rule.steps], isOptional: rule.default !== undefined }));
  }

  readonly copiesOf: Copies = (field) => this.copies.get(field) ?? [];

  get shape(): ObjectShape {
    const members = this.outputFields.map(({ name }): [string, ObjectMember] => {
      const rules = this.rules.filter(({ parts }) => parts[0] === name);
      const [first, second] = rules as [Rule, ...Rule[]];
      // A rule without steps copies the whole payload.
      const fields = rules.some(({ steps }) => steps.length === 0)
        ? undefined
        : rules.map(({ steps }) => `${steps[0]}`);
      // The empty path matches no column, so an object that is built from copies never becomes a key field.
      const copies = second || first.parts.length > 1 ? [] : first.steps;
      return [name, { fields, copies, evaluate: ({ payload }) => valueAt(payload, copies) }];
    });
    return { keepsPayload: false, members: new Map(members) };
  }

  /** Whether a field is copied into an object, and no output field takes its name. */
  nests(field: string): boolean {
    const isCopied = this.rules.some(({ steps }) => steps.length === 0 || isWholeField(steps, field));
    return isCopied && !this.outputFields.some(({ name }) => name === field);
  }

  describe(table: TableDescription): TableDescription {
    const written = [...new Set(this.rules.map(({ parts }) => parts[0]!))];
    const described = describeCopies(table, this.copiesOf, written);
    if (this.sortsFields) return described;

    const columns = described.columns.toSorted((a, b) => written.indexOf(a.name) - written.indexOf(b.name));
    return { ...described, columns, fields: written };
  }

  /** Selects the batch for `apply`. */
  begin(batch: MessageBatch): void {
    this.located.begin(batch);
  }

  /** Appends a message's new document. On failure, returns false and sets `failure`. */
  apply(batch: MessageBatch, index: number, out: ByteSink): boolean {
    const { located } = this;
    if (located.root(index) === FieldKind.absent) {
      this.failure = parseFailure(batch.payload(index));
      return false;
    }
    located.at(index);
    for (let i = 0; i < this.requiredRules.length; i++) {
      const rule = this.requiredRules[i]!;
      if (located.kind(rule) === FieldKind.absent) return this.failMissing(this.rules[rule]!);
    }
    return this.writeObject(this.outputFields, "$", out);
  }

  private writeObject(outputFields: readonly OutputField[], path: string, out: ByteSink): boolean {
    let count = 0;
    for (let i = 0; i < outputFields.length; i++) {
      const outputField = outputFields[i]!;
      if (!this.has(outputField)) continue;
      out.constant(count++ === 0 ? outputField.opening : outputField.next);
      if (!this.value(outputField, path, out)) return false;
    }
    if (count === 0) out.byte(OPEN);
    out.byte(CLOSE);
    return true;
  }

  private has(outputField: OutputField): boolean {
    if (this.hasOwn(outputField)) return true;
    for (let i = 0; i < outputField.children.length; i++) if (this.has(outputField.children[i]!)) return true;
    return false;
  }

  private hasOwn({ rule }: OutputField): boolean {
    if (rule === NO_RULE) return false;
    return this.located.kind(rule) !== FieldKind.absent || this.rules[rule]!.default !== undefined;
  }

  private value(outputField: OutputField, path: string, out: ByteSink): boolean {
    const { children, name, rule } = outputField;
    if (children.length > 0) {
      if (!this.hasOwn(outputField)) return this.writeObject(children, path, out);
      if (children.some((child) => this.has(child))) return this.writeMerged(outputField, path + keySegment(name), out);
    }
    this.writeOwnValue(rule, out);
    return true;
  }

  private writeOwnValue(rule: number, out: ByteSink): void {
    const { located } = this;
    if (located.kind(rule) === FieldKind.absent) out.constant(this.rules[rule]!.default!);
    else out.copy(located.bytes, located.start(rule), located.end(rule));
  }

  /** Slow path for a copied field that also has mapped children. */
  private writeMerged(outputField: OutputField, path: string, out: ByteSink): boolean {
    const scratch = new GrowingBuffer();
    this.writeOwnValue(outputField.rule, scratch);
    const copied = scratch.written();
    if (copied[0] !== OPEN) {
      const firstChild = outputField.children.find((child) => this.has(child))!;
      const text = `cannot set '${firstChild.name}': parent is a ${kindName(copied)}`;
      this.failure = { path: path + keySegment(firstChild.name), reason: "type_mismatch", text };
      return false;
    }
    const edits: FieldEdit[] = [];
    for (const child of outputField.children) {
      if (!this.has(child)) continue;
      const from = scratch.length;
      if (!this.value(child, path, scratch)) return false;
      edits.push({ path: [child.name], value: scratch.written(from) });
    }
    out.put(spliceFields(copied, 0, copied.length, edits));
    return true;
  }

  private failMissing({ path, key }: Rule): false {
    const text = `required source field is missing (mapped to '${key}')`;
    this.failure = { path, reason: "missing_required", text };
    return false;
  }
}

function valueAt(payload: Uint8Array, steps: Rule["steps"]): Uint8Array {
  let value: JsonValue | undefined = fieldsOf(payload);
  for (const step of steps) value = isJsonObject(value) ? value.get(`${step}`) : undefined;
  return writeJson(value ?? null);
}

function compileRule(key: string, configured: MappingRule): Rule {
  const rule = typeof configured === "string" ? { path: configured } : configured;
  const parts = key.split(".");
  if (parts.includes(""))
    throw invalidConfig("transform", `"${key}" is not a valid field name: it has an empty segment`);
  const steps = parsePath(rule.path);
  const fallback = "default" in rule && rule.default !== undefined ? writeJson(toJsonValue(rule.default)) : undefined;
  const required = "required" in rule && rule.required === true;
  return { key, parts, path: rule.path, steps, default: fallback, required };
}

function buildOutputFields(rules: readonly Rule[]): OutputField[] {
  const roots: OutputField[] = [];
  for (const [index, { parts }] of rules.entries()) {
    let level = roots;
    let outputField: OutputField | undefined;
    for (const name of parts) {
      outputField = level.find((sibling) => sibling.name === name);
      if (!outputField) level.push((outputField = createOutputField(name)));
      level = outputField.children;
    }
    outputField!.rule = index;
  }
  return roots;
}

/** Sorts by the bytes of the names, as mq-bridge does. */
function sortOutputFields(outputFields: OutputField[]): void {
  outputFields.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));
  for (const { children } of outputFields) sortOutputFields(children);
}

function createOutputField(name: string): OutputField {
  const label = `${JSON.stringify(name)}:`;
  return { name, opening: Buffer.from(`{${label}`), next: Buffer.from(`,${label}`), rule: NO_RULE, children: [] };
}

function kindName(value: Buffer): string {
  const finder = compileFields([[]]);
  finder.find(value, 0, value.length);
  if (finder.root !== FieldKind.number) return KINDS[finder.root]!;
  return /^-?\d+$/.test(numberText(value, 0, value.length)) ? "integer" : "number";
}
