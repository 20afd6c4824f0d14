import { formatPath } from "@mqb/json";
import type { ExpressionOptions } from "@mqb/sdk/unstable";
import { METHODS } from "../dates/methods.ts";
import { Moment } from "../dates/moment.ts";
import { expressionErrors } from "../errors.ts";
import type { CallSite } from "../functions/arguments.ts";
import { assign } from "../functions/collections.ts";
import { constantDate, isConstantDate } from "../functions/dates.ts";
import { FUNCTIONS } from "../functions/index.ts";
import { toText } from "../functions/types.ts";
import { negate } from "../number/arithmetic.ts";
import { readNumberText } from "../number/text.ts";
import { METADATA_NAMES } from "../syntax/sql.ts";
import type { Assignment, CallNode, Node } from "../syntax/tree.ts";
import { Interval, isList, isNumber, isObject, type Value } from "../value.ts";
import { member, slice } from "./access.ts";
import { arithmeticOrOrder, expectBoolean, isFieldAccess, isTextual, lenientBinary, withDefault } from "./binary.ts";
import { type BulkTest, bulkTest } from "./bulk.ts";
import { type Chain, chainOf, type Fields } from "./fields.ts";
import type { Code, Frame } from "./frame.ts";
import { asBoolean, asTruth, spellsValue } from "./lenient.ts";
import { elementsOf, LOOPS } from "./loops.ts";
import { ComputedOperand, LiteralOperand, mergeWriter, type Operand, PayloadOperand } from "./merge-writer.ts";
import { fieldName } from "./operand-errors.ts";
import { OPERATORS, wrongType } from "./operators.ts";
import {
  fieldWriter,
  type LiteralMember,
  listWriter,
  objectWriter,
  rootWriter,
  valueWriter,
  type Writer,
} from "./writer.ts";

export interface Compilation extends ExpressionOptions {
  readonly source: string;
  readonly fields: Fields;
  /** Names of variables outside the payload, such as the state of an aggregate. */
  readonly variables: ReadonlySet<string>;
}

/**
 * Compiles a syntax tree to closures.
 * @throws A `config` error for an unknown function or a wrong argument count.
 */
export function compile(node: Node, compilation: Compilation): Code {
  return new Compiler(compilation).code(node);
}

/** Like `compile`, and also creates a writer for JSON output. */
export function compileWriter(node: Node, compilation: Compilation): { code: Code; writer: Writer } {
  const compiler = new Compiler(compilation);
  const code = compiler.code(node);
  return { code, writer: compiler.writer(node, code) };
}

/** Like `compile`, and also creates a batch test if the expression allows it. */
export function compileTest(node: Node, compilation: Compilation): { code: Code; bulk: BulkTest | undefined } {
  const compiler = new Compiler(compilation);
  return { code: compiler.condition(node), bulk: bulkTest(node, compiler) };
}

/** Reserved names, which do not refer to payload fields. */
const RESERVED_NAMES = new Set(["#", "$", "$root", "meta"]);
/** The names that functions have in SQL and JavaScript, in lower case. */
const FUNCTION_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ...Object.keys(FUNCTIONS).map((name) => [name.toLowerCase(), name] as const),
  ["length", "len"],
  ["includes", "contains"],
  ["starts_with", "startsWith"],
  ["ends_with", "endsWith"],
  ["tolowercase", "lower"],
  ["touppercase", "upper"],
  ["now", "d"],
]);

class Compiler {
  private readonly compilation: Compilation;
  /** Names defined by earlier assignments. */
  private readonly locals = new Set<string>();

  /** The element names of the enclosing loops, outermost first. */
  private readonly aliases: (string | undefined)[] = [];

  constructor(compilation: Compilation) {
    this.compilation = compilation;
  }

  code(node: Node): Code {
    switch (node.type) {
      case "literal": {
        const { value } = node;
        return () => value;
      }
      case "number": {
        const value = readNumberText(node.text.replace(/\.(?=e|$)/, ""));
        return () => value;
      }
      case "name":
      case "member":
        return this.fieldAccess(node);
      case "slice": {
        const [of, from, to] = [this.code(node.of), node.from && this.code(node.from), node.to && this.code(node.to)];
        return (frame) => slice(of(frame), from?.(frame), to?.(frame));
      }
      case "unary":
        return this.unary(node.operator, node.operator === "not" ? this.condition(node.of) : this.code(node.of));
      case "binary":
        return this.binary(node);
      case "conditional": {
        const [when, then, other] = [this.condition(node.when), this.code(node.then), this.code(node.other)];
        return (frame) => (expectBoolean(when(frame)) ? then(frame) : other(frame));
      }
      case "list": {
        const items = node.items.map((item) => this.code(item));
        return (frame) => items.map((item) => item(frame));
      }
      case "object":
        return this.object(node.members);
      case "interval": {
        const [from, to, { closed }] = [this.code(node.from), this.code(node.to), node];
        return (frame) => interval(from(frame), to(frame), closed);
      }
      case "template": {
        const parts = node.parts.map((part) => (typeof part === "string" ? part : this.code(part)));
        return (frame) => parts.map((part) => (typeof part === "string" ? part : toText(part(frame)))).join("");
      }
      case "call":
        return this.call(node);
      case "method":
        if (!Object.hasOwn(METHODS, node.name) && isFunction(node.name))
          return this.call({ type: "call", at: node.at, name: node.name, inputs: [node.of, ...node.inputs] });
        return this.method(node);
      case "block":
        return this.block(node.assignments, node.result);
    }
  }

  /** Compiles a node whose value is used as a boolean. */
  condition(node: Node): Code {
    const code = this.code(node);
    return this.compilation.lenient && isFieldAccess(node) ? (frame) => asTruth(code(frame)) : code;
  }

  /** Creates a JSON writer for the node that `code` evaluates. */
  writer(node: Node, code: Code): Writer {
    const slot = this.slotOf(node);
    if (slot !== undefined) return fieldWriter(slot);
    if (isRoot(node)) return rootWriter;
    if (node.type === "list") return listWriter(node.items.map((item) => this.writer(item, this.code(item))));
    if (node.type === "call") return this.callWriter(node, code);
    if (node.type === "conditional") {
      const when = this.condition(node.when);
      const [then, other] = [node.then, node.other].map((branch) => this.writer(branch, this.code(branch)));
      return (frame, source, into) => (expectBoolean(when(frame)) ? then! : other!)(frame, source, into);
    }

    const members = this.literalMembers(node);
    return members ? objectWriter(members) : valueWriter(code);
  }

  private callWriter({ name: written, inputs: [list] }: CallNode, code: Code): Writer {
    const name = FUNCTION_SYNONYMS.get(written.toLowerCase());
    if ((name !== "merge" && name !== "mergeDeep") || list?.type !== "list") return valueWriter(code);

    const operands = list.items.map((item) => this.operand(item));
    if (operands.every((operand) => operand instanceof ComputedOperand)) return valueWriter(code);
    return mergeWriter(operands, name === "mergeDeep", code);
  }

  private operand(node: Node): Operand {
    const slot = this.slotOf(node);
    if (slot !== undefined || isRoot(node)) return new PayloadOperand(slot);

    const members = this.literalMembers(node);
    return members ? new LiteralOperand(members) : new ComputedOperand(this.code(node));
  }

  /** Returns the members of an object with distinct constant keys, in output order. */
  private literalMembers(node: Node): readonly LiteralMember[] | undefined {
    if (node.type !== "object") return undefined;
    const keys = node.members.map(([key]) =>
      key.type === "literal" && typeof key.value === "string" ? key.value : undefined,
    );
    if (keys.includes(undefined) || new Set(keys).size < keys.length) return undefined;

    const members = node.members.map(([, value], at) => {
      const code = this.code(value);
      return { key: keys[at]!, code, writer: this.writer(value, code) };
    });
    return this.inOutputOrder(members);
  }

  /** Compiles a name or member access on the payload, the metadata, a loop element or another value. */
  private fieldAccess(node: Node): Code {
    const slot = this.slotOf(node);
    if (slot !== undefined) return (frame) => frame.source.field(slot);
    const chain = chainOf(node);
    if (!chain || this.isVariable(chain.name)) return this.member(node);
    const { fields, lenient } = this.compilation;
    const [name, key] = [nameOf(chain), this.metadataKey(chain)];
    if (key === undefined) return chain.name === "meta" ? metadata(chain.path) : this.member(node);
    const paths = chain.name === "meta" ? [] : [[chain.name, ...chain.path]];
    fields.references.set(name, { name, paths, key });
    if (!lenient) return metadata(chain.path);
    if (paths.length === 0) return (frame) => frame.source.meta(key);
    const own = fields.slot(paths[0]!);
    return (frame) => frame.source.field(own) ?? frame.source.meta(key);
  }

  /** The metadata key that a chain reads. Unless the chain starts with `meta`, a payload field takes precedence. */
  private metadataKey({ name, path }: Chain): string | undefined {
    if (!this.compilation.lenient) return name === "meta" && typeof path[0] === "string" ? path[0] : undefined;
    return METADATA_NAMES.includes(name) && path.length > 0 ? path.join(".") : undefined;
  }

  /** Returns the slot of the payload field that a node reads, if any. */
  slotOf(node: Node): number | undefined {
    const chain = chainOf(node);
    if (!chain || RESERVED_NAMES.has(chain.name) || this.isVariable(chain.name)) return undefined;
    if (this.metadataKey(chain) !== undefined) return undefined;
    const { fields } = this.compilation;
    const [name, path] = [nameOf(chain), [chain.name, ...chain.path]];
    fields.references.set(name, { name, paths: [path] });
    return fields.slot(path);
  }

  /** Whether a string constant can only equal a string, so that bytes can be compared. */
  isText(value: string): boolean {
    return !this.compilation.lenient || !spellsValue(value);
  }

  private isVariable(name: string): boolean {
    return this.locals.has(name) || this.aliases.includes(name) || this.compilation.variables.has(name);
  }

  /** Registers a slot for numeric parsing and returns its index among the numeric slots. */
  numberOf(slot: number): number {
    return this.compilation.fields.number(slot);
  }

  private member(node: Node): Code {
    if (node.type === "member") {
      const [of, key] = [this.code(node.of), this.code(node.key)];
      return (frame) => member(of(frame), key(frame));
    }
    const name = node.type === "name" ? node.name : "";
    if (name === "#") return (frame) => frame.elements.at(-1) ?? null;
    const depth = this.aliases.lastIndexOf(name);
    if (depth >= 0) return (frame) => frame.elements[depth] ?? null;
    if (name === "$root") {
      this.compilation.fields.readsRoot = true;
      const assigned = [...this.locals];
      return (frame) => {
        const root = frame.source.root();
        if (assigned.length === 0 || !isObject(root)) return root;
        return new Map([...root, ...assigned.map((key) => [key, frame.locals.get(key) ?? null] as const)]);
      };
    }
    return (frame) => frame.locals.get(name) ?? null;
  }

  private unary(operator: string, of: Code): Code {
    if (operator === "not") {
      return (frame) => {
        const value = of(frame);
        if (typeof value === "boolean") return !value;
        throw wrongType("not takes true or false", value);
      };
    }
    const sign = operator === "-" ? negate : (value: Parameters<typeof negate>[0]): Value => value;
    return (frame) => {
      const value = of(frame);
      if (isNumber(value)) return sign(value);
      throw wrongType(`${operator} takes a number`, value);
    };
  }

  private binary(node: Extract<Node, { type: "binary" }>): Code {
    const { operator, left, right } = node;
    recordFieldUse(node, this.compilation.fields);
    if (operator === "==" || operator === "!=") {
      const test = this.stringTest(left, right) ?? this.stringTest(right, left);
      if (test) return operator === "==" ? test : (frame) => !test(frame);
    }
    const [a, b] = takesBooleans(node)
      ? [this.condition(left), this.condition(right)]
      : [this.code(left), this.code(right)];
    if (this.compilation.lenient && operator !== "and" && operator !== "??" && !isTextual(node))
      return lenientBinary(node, a, b);
    // CSV fields and metadata are strings: a boolean literal implies that the other side is meant as a boolean.
    if (operator === "==" || operator === "!=") {
      const equals = OPERATORS[operator]!;
      if (isFieldAccess(left) && isBoolean(right)) return (frame) => equals(asBoolean(a(frame)), b(frame));
      if (isFieldAccess(right) && isBoolean(left)) return (frame) => equals(a(frame), asBoolean(b(frame)));
    }
    if (operator === "and") return (frame) => (expectBoolean(a(frame)) ? b(frame) : false);
    if (operator === "or") return (frame) => (expectBoolean(a(frame)) ? true : b(frame));
    if (operator === "??") return withDefault(a, b);
    if (operator === "in" || operator === "not in") {
      const contains = OPERATORS[operator]!;
      return (frame) => {
        const value = a(frame);
        const container = b(frame);
        if (isList(container)) frame.step(container.length);
        return contains(value, container);
      };
    }
    return arithmeticOrOrder(node, a, b);
  }

  /** Fast path for comparing a payload field with a string. */
  private stringTest(field: Node, text: Node): ((frame: Frame) => boolean) | undefined {
    if (text.type !== "literal" || typeof text.value !== "string" || !this.isText(text.value)) return undefined;
    const slot = this.slotOf(field);
    const quoted = Buffer.from(JSON.stringify(text.value));
    if (slot === undefined || quoted.includes(0x5c)) return undefined;
    const { value } = text;
    return (frame) => frame.source.equalsString(slot, value, quoted);
  }

  private object(members: readonly (readonly [Node, Node])[]): Code {
    const pairs = members.map(([key, value]) => [this.code(key), this.code(value)] as const);
    return (frame) => {
      const values = pairs.map(([key, value]) => [toText(key(frame)), value(frame)] as const);
      // The first of two equal keys wins.
      const object = new Map(this.inOutputOrder(values));
      return object.size === values.length ? object : new Map([...object, ...values.toReversed()]);
    };
  }

  /** mq-bridge reverses the members of an object. A lenient expression keeps them as they were written. */
  private inOutputOrder<T>(members: readonly T[]): readonly T[] {
    return this.compilation.lenient ? members : members.toReversed();
  }

  /** @param isProbed The result is only asked whether it `isValid()`. */
  private call({ name: written, inputs, alias, at }: CallNode, isProbed = false): Code {
    const name = FUNCTION_SYNONYMS.get(written.toLowerCase()) ?? written;
    if (Object.hasOwn(LOOPS, name)) {
      if (inputs.length !== 2) throw this.syntaxError(at, `${name} takes 2 arguments, not ${inputs.length}`);
      const list = this.code(inputs[0]!);
      this.aliases.push(alias);
      const body = this.code(inputs[1]!);
      this.aliases.pop();
      const loop = LOOPS[name]!;
      return (frame) => loop(elementsOf(list(frame), frame), body, frame);
    }
    const definition = Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name]! : undefined;
    if (!definition) throw this.syntaxError(at, `there is no function "${name}"`);
    if (alias !== undefined) throw this.syntaxError(at, `${name} is not a loop, so it does not support "as"`);
    this.checkArity(name, definition.inputs, inputs.length, at);
    const codes = inputs.map((input) => (name === "bool" ? this.condition(input) : this.code(input)));
    const site = this.siteOf(inputs);
    const call = "prepare" in definition ? this.specialize(() => definition.prepare(site), at) : definition.call;
    if (!isProbed && isConstantDate(name, site)) {
      const date = this.specialize(() => constantDate(call, site), at);
      return () => date;
    }

    const generic: Code = (frame) => {
      const values = codes.map((code) => code(frame));
      for (const value of values) if (isList(value)) frame.step(value.length);
      return call(values, frame);
    };
    const slot = name === "number" ? this.slotOf(inputs[0]!) : undefined;
    if (slot === undefined) return generic;
    this.numberOf(slot);
    return (frame) => frame.source.plainNumber(slot) ?? generic(frame);
  }

  private method({ name, of: receiver, inputs, at }: Extract<Node, { type: "method" }>): Code {
    const of = receiver.type === "call" ? this.call(receiver, name === "isValid") : this.code(receiver);
    const definition = Object.hasOwn(METHODS, name) ? METHODS[name]! : undefined;
    if (!definition) throw this.syntaxError(at, `there is no method "${name}"`);
    this.checkArity(name, definition.inputs, inputs.length, at);
    const codes = inputs.map((input) => this.code(input));
    const site = this.siteOf(inputs);
    const call = "prepare" in definition ? this.specialize(() => definition.prepare(site), at) : definition.call;
    return (frame) => {
      const value = of(frame);
      if (!(value instanceof Moment)) throw wrongType(`.${name}() takes a date, such as d(…)`, value);
      return call(
        value,
        codes.map((code) => code(frame)),
      );
    };
  }

  private siteOf(inputs: readonly Node[]): CallSite {
    return {
      constants: inputs.map((input) => (input.type === "literal" ? input.value : undefined)),
      names: inputs.map(fieldName),
      isLenient: this.compilation.lenient === true,
    };
  }

  /** Without a final expression, the value is an object of the assigned names. */
  private block(assignments: readonly Assignment[], result: Node | undefined): Code {
    const steps = assignments.map(([path, node]) => {
      const [name, ...keys] = path;
      const value = this.code(node);
      const current = keys.length > 0 ? this.code({ type: "name", at: node.at, name }) : undefined;
      this.locals.add(name);
      return { path, name, keys, value, current };
    });
    const end = result && this.code(result);
    return (frame) => {
      let assigned: Value = null;
      for (const { path, name, keys, value, current } of steps) {
        const computed = value(frame);
        frame.locals.set(name, current ? assign(current(frame), keys, computed) : computed);
        if (!end) assigned = assign(assigned, path, computed);
      }
      return end ? end(frame) : assigned;
    };
  }

  private checkArity(name: string, [min, max]: readonly [number, number], count: number, at: number): void {
    if (count >= min && count <= max) return;
    const expected = min === max ? String(min) : `${min} to ${max}`;
    throw this.syntaxError(at, `${name} takes ${expected} argument${expected === "1" ? "" : "s"}, not ${count}`);
  }

  /** An invalid constant argument is a compile error. */
  private specialize<T>(prepare: () => T, at: number): T {
    try {
      return prepare();
    } catch (error) {
      throw this.syntaxError(at, (error as Error).message);
    }
  }

  private syntaxError(at: number, reason: string): Error {
    return expressionErrors.SYNTAX({ source: this.compilation.source, at, reason });
  }
}

function isFunction(name: string): boolean {
  return FUNCTION_SYNONYMS.has(name.toLowerCase()) || Object.hasOwn(LOOPS, name);
}

function metadata(path: readonly (string | number)[]): Code {
  const [key, ...rest] = path;
  if (key === undefined) return (frame) => frame.source.allMetadata();
  if (rest.length > 0 || typeof key === "number") return () => null;
  return (frame) => frame.source.meta(key);
}

function interval(from: Value, to: Value, closed: readonly [boolean, boolean]): Value {
  if (isNumber(from) && isNumber(to)) return new Interval(from, to, closed);
  if (from instanceof Moment && to instanceof Moment) return new Interval(from, to, closed);
  throw wrongType("a range takes two numbers or two dates", from, to);
}

function isRoot(node: Node): boolean {
  return node.type === "name" && node.name === "$root";
}

function isBoolean(node: Node): boolean {
  return node.type === "literal" && typeof node.value === "boolean";
}

function takesBooleans({ operator, left, right }: Extract<Node, { type: "binary" }>): boolean {
  if (operator === "==" || operator === "!=") return isBoolean(left) || isBoolean(right);
  return operator === "and" || operator === "or";
}

/** Records what an operator tells about its field, for the checks of the input's columns. */
function recordFieldUse(node: Extract<Node, { type: "binary" }>, fields: Fields): void {
  const [optional, numeric] = [optionalOperand(node), numericOperand(node)];
  if (optional) fields.optional.add(nameOf(optional));
  if (numeric) fields.numeric.add(nameOf(numeric));
}

/** The field that has a default or is compared with null. A default at the offset of its operator was added for `LIKE`. */
function optionalOperand({ operator, left, right, at }: Extract<Node, { type: "binary" }>): Chain | undefined {
  const isOptional = operator === "??" ? right.at !== at : right.type === "literal" && right.value === null;
  return isOptional ? chainOf(left) : undefined;
}

/** The field that is compared or combined with a written number. */
function numericOperand({ left, right }: Extract<Node, { type: "binary" }>): Chain | undefined {
  if (hasNumber(right)) return chainOf(left);
  return hasNumber(left) ? chainOf(right) : undefined;
}

function hasNumber(node: Node): boolean {
  if (node.type === "list") return node.items.some(hasNumber);
  return node.type === "interval" ? hasNumber(node.from) : node.type === "number";
}

function nameOf({ name, path }: Chain): string {
  return formatPath([name, ...path]);
}
