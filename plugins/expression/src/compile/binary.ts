// Combines the closures of two operands, with the conversions that the operands' syntax implies.
import { readMoment } from "../dates/create.ts";
import type { Moment } from "../dates/moment.ts";
import type { Node } from "../syntax/tree.ts";
import { isList, isNull, type Value } from "../value.ts";
import { chainOf } from "./fields.ts";
import type { Code, Frame } from "./frame.ts";
import { asNumber, isTime, lenientOperator } from "./lenient.ts";
import { withOperandErrors } from "./operand-errors.ts";
import { OPERATORS, wrongType } from "./operators.ts";

const COMPARISONS = new Set(["==", "!=", "<", ">", "<=", ">="]);

/** Whether a node is written as text, so that `+` joins it even if it spells a number, as in `'0' + zip`. */
export function isTextual(node: Node): boolean {
  if (node.type === "binary") return node.operator === "+" && (isTextual(node.left) || isTextual(node.right));
  if (node.type === "call") return node.name.toLowerCase() === "string";
  return node.type === "template" || (node.type === "literal" && typeof node.value === "string");
}

export function lenientBinary({ operator, left, right }: Extract<Node, { type: "binary" }>, a: Code, b: Code): Code {
  if (operator === "or") return (frame) => eitherOf(a, b, frame);
  const asNumbers = COMPARISONS.has(operator) && [left, right].some(isNumericLiteral);
  const equality = operator === "==" || operator === "!=" ? timeEquality(left, right, a, b) : undefined;
  if (equality) return operator === "==" ? equality : (frame) => !equality(frame);

  const readsTimes = "<>".includes(operator[0]!);
  const compute = withOperandErrors(lenientOperator(operator), { operator, left, right, asNumbers, readsTimes });
  const [leftTime, rightTime] = readsTimes ? [literalTime(left), literalTime(right)] : [];
  return (frame) => {
    const [one, other] = [leftTime ?? a(frame), rightTime ?? b(frame)];
    if (isList(other)) frame.step(other.length);
    return compute(one, other);
  };
}

/** Compares the other operand with a literal time, if there is one. A value that is no time differs from it. */
function timeEquality(left: Node, right: Node, a: Code, b: Code): ((frame: Frame) => boolean) | undefined {
  const rightTime = literalTime(right);
  const [time, other] = rightTime ? [rightTime, a] : [literalTime(left), b];
  return time && ((frame) => readMoment(other(frame))?.compare(time) === 0);
}

/** Reads a literal such as `'2026-01-01'` once, instead of for each message. */
function literalTime(node: Node): Moment | undefined {
  return node.type === "literal" && isTime(node.value) ? readMoment(node.value) : undefined;
}

/** As in SQL, `a > 1 or b > 1` is true if `b` matches, even if `a` is null. */
function eitherOf(a: Code, b: Code, frame: Frame): Value {
  try {
    if (expectBoolean(a(frame))) return true;
  } catch (error) {
    if (b(frame) === true) return true;
    throw error;
  }
  return b(frame);
}

export function arithmeticOrOrder(
  { operator, left, right }: Extract<Node, { type: "binary" }>,
  a: Code,
  b: Code,
): Code {
  // Metadata, CSV fields and many columns are strings: a numeric literal implies that the other side is meant as a
  // number.
  const compares = COMPARISONS.has(operator);
  const [leftRead, rightRead] = [
    isFieldAccess(left) && isNumericLiteral(right),
    isFieldAccess(right) && isNumericLiteral(left),
  ];
  const asNumbers = compares && (leftRead || rightRead);
  const compute = withOperandErrors(OPERATORS[operator]!, { operator, left, right, asNumbers });
  if (compares && leftRead) return (frame) => compute(asNumber(a(frame)), b(frame));
  if (compares && rightRead) return (frame) => compute(a(frame), asNumber(b(frame)));
  return (frame) => compute(a(frame), b(frame));
}

export function withDefault(code: Code, fallback: Code): Code {
  return (frame) => {
    const value = code(frame);
    return isNull(value) ? fallback(frame) : value;
  };
}

export function expectBoolean(value: Value): boolean {
  if (typeof value === "boolean") return value;
  throw wrongType("a condition must be true or false", value);
}

export function isFieldAccess(node: Node): boolean {
  return chainOf(node) !== undefined;
}

function isNumericLiteral(node: Node): boolean {
  return node.type === "number" || (node.type === "unary" && node.operator !== "not" && node.of.type === "number");
}
