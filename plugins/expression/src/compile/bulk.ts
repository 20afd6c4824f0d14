import { type BatchFields, FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { equalsQuoted } from "../message-source.ts";
import { negate } from "../number/arithmetic.ts";
import { readNumberText } from "../number/text.ts";
import type { Node } from "../syntax/tree.ts";
import { compileLayoutTest, type LayoutTest } from "./time-layout.ts";

/**
 * The result of a test for one message. `notScalar`: a field that it reads is not a scalar; `unknown`: evaluate the
 * closures instead.
 */
export const TestResult = { no: 0, yes: 1, unknown: 2, notScalar: 3 } as const;

/** Writes the result for each message of the batch selected in `located`. */
export type BulkTest = (located: BatchFields, batch: MessageBatch, testResults: Uint8Array) => void;

/** Name resolution provided by the compiler. */
export interface SlotResolver {
  /** Returns the slot of the payload field that a node reads, if any. */
  slotOf(node: Node): number | undefined;
  /** Registers a slot for numeric parsing and returns its index among the numeric slots. */
  numberOf(slot: number): number;
  /** Whether a string constant can only equal a string. */
  isText(value: string): boolean;
}

type Binary = Extract<Node, { type: "binary" }>;

/** The result of each comparison operator for less, equal and greater. */
const COMPARISON_RESULTS: Readonly<Record<string, readonly [number, number, number]>> = {
  "==": [0, 1, 0],
  "!=": [1, 0, 1],
  "<": [1, 0, 0],
  "<=": [1, 1, 0],
  ">": [0, 0, 1],
  ">=": [0, 1, 1],
};
/** The equivalent operator for swapped operands. */
const SWAPPED: Readonly<Record<string, string>> = { "<": ">", "<=": ">=", ">": "<", ">=": "<=" };

/**
 * Compiles comparisons of fields with constants, and their logical combinations, to a test on the bytes of a whole
 * batch. The results equal those of the closures. Returns undefined for other expressions.
 */
export function bulkTest(node: Node, resolver: SlotResolver): BulkTest | undefined {
  if (node.type === "name" || node.type === "member") return booleanTest(node, resolver);
  if (node.type === "unary" && node.operator === "not") return negateTest(bulkTest(node.of, resolver));
  if (node.type !== "binary") return undefined;
  const { operator, left, right } = node;
  if (operator === "and" || operator === "or")
    return combineTests(
      bulkTest(left, resolver),
      bulkTest(right, resolver),
      operator === "and" ? TestResult.yes : TestResult.no,
    );
  const constants = [left, right, ...(right.type === "list" ? right.items : [])];
  const layouts = constants.flatMap((one) =>
    one.type === "literal" && !resolver.isText(String(one.value)) ? [compileLayoutTest(String(one.value))] : [],
  );
  if (!layouts.every((layout) => layout !== undefined)) return undefined;

  const test = comparisonTest(node, resolver);
  if (!test) return undefined;
  return layouts.reduce(
    (inner, layout) => onlyForLayout(inner, layout, resolver.slotOf(left) ?? resolver.slotOf(right)!),
    test,
  );
}

function comparisonTest(node: Binary, resolver: SlotResolver): BulkTest | undefined {
  const { operator, left, right } = node;
  if (operator === "in" || operator === "not in") return membership(node, resolver);
  if (!COMPARISON_RESULTS[operator]) return undefined;
  return stringTest(operator, left, right, resolver) ?? numberTest(node, resolver);
}

/** Bytes decide whether a field equals a time only if it is spelled alike. Another spelling may be the same instant. */
function onlyForLayout(test: BulkTest, hasLayout: LayoutTest, slot: number): BulkTest {
  return (located, batch, testResults) => {
    test(located, batch, testResults);
    const { kinds, starts, ends, width } = located;
    const { length, unsafeSlab: slab } = batch;
    for (let i = 0, at = slot; i < length; i++, at += width) {
      if (kinds[at]! < FieldKind.number) continue;
      const bytes = slab ? slab.bytes : batch.payload(i);
      if (!hasLayout(bytes, starts[at]!, ends[at]!)) testResults[i] = TestResult.unknown;
    }
  };
}

/** A field used directly as a boolean. */
function booleanTest(node: Node, resolver: SlotResolver): BulkTest | undefined {
  const slot = resolver.slotOf(node);
  if (slot === undefined) return undefined;
  return ({ kinds, width }, { length }, testResults) => {
    for (let i = 0, at = slot; i < length; i++, at += width) {
      const kind = kinds[at];
      if (kind === FieldKind.true) testResults[i] = TestResult.yes;
      else if (kind === FieldKind.false) testResults[i] = TestResult.no;
      else
        testResults[i] =
          kind === FieldKind.number || kind === FieldKind.string ? TestResult.unknown : TestResult.notScalar;
    }
  };
}

function negateTest(test: BulkTest | undefined): BulkTest | undefined {
  if (!test) return undefined;
  return (located, batch, testResults) => {
    test(located, batch, testResults);
    for (let i = 0; i < batch.length; i++) if (testResults[i]! <= TestResult.yes) testResults[i] = 1 - testResults[i]!;
  };
}

/** The second operand decides where the first one yields `undecided`. */
function combineTests(
  first: BulkTest | undefined,
  second: BulkTest | undefined,
  undecided: number,
): BulkTest | undefined {
  if (!first || !second) return undefined;
  let others = new Uint8Array(0);
  return (located, batch, testResults) => {
    if (others.length < batch.length) others = new Uint8Array(batch.length);
    first(located, batch, testResults);
    second(located, batch, others);
    for (let i = 0; i < batch.length; i++) if (testResults[i] === undecided) testResults[i] = others[i]!;
  };
}

function stringTest(operator: string, left: Node, right: Node, resolver: SlotResolver): BulkTest | undefined {
  const order = operator === "==" || operator === "!=" ? COMPARISON_RESULTS[operator]! : undefined;
  const [field, text] = left.type === "literal" ? [right, left] : [left, right];
  return order && text.type === "literal"
    ? isOneOf([text], resolver.slotOf(field), order[1], order[0], false)
    : undefined;
}

function membership({ operator, left, right }: Binary, resolver: SlotResolver): BulkTest | undefined {
  if (right.type !== "list") return undefined;
  return isOneOf(right.items, resolver.slotOf(left), operator === "in" ? 1 : 0, operator === "in" ? 0 : 1, true);
}

/** Tests whether a field is one of the constant strings. With `decodesOthers`, other values are decoded too, which can fail. */
function isOneOf(
  literals: readonly Node[],
  slot: number | undefined,
  yes: number,
  no: number,
  decodesOthers: boolean,
): BulkTest | undefined {
  const values = literals.map((text) =>
    text.type === "literal" && typeof text.value === "string" ? text.value : undefined,
  );
  const quoted = values.map((value) => Buffer.from(JSON.stringify(value ?? "")));
  if (slot === undefined || values.includes(undefined) || quoted.some((encoded) => encoded.includes(0x5c)))
    return undefined;
  return ({ kinds, starts, ends, width }, batch, testResults) => {
    const { length, unsafeSlab: slab } = batch;
    for (let i = 0, at = slot; i < length; i++, at += width) {
      const kind = kinds[at]!;
      if (kind !== FieldKind.string) {
        testResults[i] =
          decodesOthers && (kind === FieldKind.number || kind >= FieldKind.object) ? TestResult.unknown : no;
        continue;
      }
      testResults[i] = no;
      const bytes = slab ? slab.bytes : batch.payload(i);
      for (let t = 0; t < quoted.length; t++) {
        const same = equalsQuoted(bytes, starts[at]!, ends[at]!, quoted[t]!);
        if (same === false) continue;
        testResults[i] = same ? yes : TestResult.unknown;
        break;
      }
    }
  };
}

/** Compares a field, or `number(field)`, with a number. */
function numberTest({ operator, left, right }: Binary, resolver: SlotResolver): BulkTest | undefined {
  const [operand, literal, isSwapped] =
    numericLiteral(right) === undefined ? [right, numericLiteral(left), true] : [left, numericLiteral(right), false];
  if (literal === undefined) return undefined;
  const isConverted = operand.type === "call" && operand.name === "number" && operand.inputs.length === 1;
  const slot = resolver.slotOf(isConverted ? operand.inputs[0]! : operand);
  if (slot === undefined) return undefined;
  const name = isSwapped ? (SWAPPED[operator] ?? operator) : operator;
  const [less, equal, greater] = COMPARISON_RESULTS[name]!;
  const isEquality = name === "==" || name === "!=";
  // The results for a missing or null field, and for an array or object, which may be unreadable.
  const missingResult = isConverted || !isEquality ? TestResult.notScalar : less;
  const nestedResult = isConverted || !isEquality ? TestResult.notScalar : TestResult.unknown;
  const column = resolver.numberOf(slot);
  return ({ kinds, width, numbers, numberWidth }, { length }, testResults) => {
    // Branchless, because the outcome is unpredictable.
    let others = 0;
    for (let i = 0, at = column; i < length; i++, at += numberWidth) {
      const value = numbers[at]!;
      const isLess = Number(value < literal);
      const isEqual = Number(value === literal);
      const isGreater = Number(value > literal);
      testResults[i] = (isLess & less) | (isEqual & equal) | (isGreater & greater);
      others |= 1 ^ (isLess | isEqual | isGreater);
    }
    for (let i = 0, at = column; others > 0 && i < length; i++, at += numberWidth) {
      if (Number.isNaN(numbers[at]!)) {
        const kind = kinds[i * width + slot]!;
        if (kind === FieldKind.absent || kind === FieldKind.null) testResults[i] = missingResult;
        else testResults[i] = kind >= FieldKind.object ? nestedResult : TestResult.unknown;
      }
    }
  };
}

/** Returns a numeric literal's value if a double represents it exactly. */
function numericLiteral(node: Node): number | undefined {
  if (node.type === "unary" && node.operator !== "not") {
    const of = node.of.type === "number" ? numericLiteral(node.of) : undefined;
    if (of === undefined) return undefined;
    const signed = node.operator === "-" ? negate(of) : of;
    return typeof signed === "number" ? signed : undefined;
  }
  if (node.type !== "number") return undefined;
  const value = readNumberText(node.text.replace(/\.(?=e|$)/, ""));
  return typeof value === "number" ? value : undefined;
}
