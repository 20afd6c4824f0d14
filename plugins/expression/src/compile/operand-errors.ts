import { formatPath } from "@mqb/json";
import { notADate } from "../dates/create.ts";
import { evaluationError, isUnreadableValue, unreadableValue } from "../errors.ts";
import type { Node } from "../syntax/tree.ts";
import { isList, isNumber, type Value } from "../value.ts";
import { chainOf } from "./fields.ts";
import { isTime } from "./lenient.ts";
import { isWrongType, type Operator } from "./operators.ts";

/** A binary operator and its operand nodes. */
interface Operands {
  readonly operator: string;
  readonly left: Node;
  readonly right: Node;
  /** Whether numeric strings were already converted. */
  readonly asNumbers: boolean;
  /** Whether the operator compares times in any form. */
  readonly readsTimes?: boolean;
}

/** Wraps an operator so that type errors name the operands and suggest a fix, without revealing values. */
export function withOperandErrors(compute: Operator, operands: Operands): Operator {
  return (left, right) => {
    try {
      return compute(left, right);
    } catch (error) {
      if (isUnreadableValue(error)) throw error;
      const specific = timeOperandError(operands, left, right) ?? stringOperandError(operands, left, right);
      throw specific ?? withEmptyOperand(error, operands, left, right);
    }
  };
}

/** The error for a time that is compared with a value that is present, but no time. */
function timeOperandError({ left, right, readsTimes, asNumbers }: Operands, a: Value, b: Value): Error | undefined {
  if (!readsTimes || asNumbers || a === null || b === null || isTime(a) === isTime(b)) return undefined;
  const [node, value] = isTime(a) ? [right, b] : [left, a];
  if (node.type !== "literal") return notADate(fieldName(node), value);
  return unreadableValue(`the constant ${JSON.stringify(value)} is not a date`, "write it as in '2026-01-31'");
}

function stringOperandError({ operator, left, right, asNumbers }: Operands, a: Value, b: Value): Error | undefined {
  const operands = [
    { node: left, value: a },
    { node: right, value: b },
  ];
  const stringOperands = operands.filter(({ value }) => typeof value === "string").map(({ node }) => nameOf(node));
  const areStringsOrNumbers = operands.every(({ value }) => typeof value === "string" || isNumber(value));
  if (stringOperands.length === 0 || !areStringsOrNumbers) return undefined;
  const names = stringOperands.join(" and ");
  const create = a === "" || b === "" ? evaluationError : unreadableValue;
  if (asNumbers) return create(`${names} is a non-numeric string, and ${operator} compares it with a number`);
  const converted = operands.map(({ node, value }) =>
    typeof value === "string" ? `number(${nameOf(node)})` : nameOf(node),
  );
  const dates = stringOperands.length === 2 && "<>=".includes(operator[0]!) ? ", or d(…) on both sides for times" : "";
  const predicate = stringOperands.length === 2 ? "are strings" : "is a string";
  return create(
    `${names} ${predicate}, and ${operator} takes numbers: write ${converted.join(` ${operator} `)}${dates}`,
  );
}

/** Adds to a type error which operand has no value, because its type alone does not show where to look. */
function withEmptyOperand(error: unknown, { left, right }: Operands, a: Value, b: Value): unknown {
  const cause = isWrongType(error) && (whyEmpty(left, a) ?? whyEmpty(right, b));
  return cause ? evaluationError(`${error.message}: ${cause}`) : error;
}

function whyEmpty(node: Node, value: Value): string | undefined {
  const origin = node.type === "member" ? node.of : node;
  const isEmpty = value === null || (isList(value) && value.length === 0);
  if (isEmpty && origin.type === "call" && origin.name === "extract")
    return "extract() found no match, or no such group; give a default, as in (extract(…)[1] ?? '')";

  const name = value === null ? fieldName(node) : undefined;
  return name && `${name} is null or missing; give a default, as in (${name} ?? …)`;
}

/** Returns a name such as `order.amount`, or `…` for a computed operand. */
function nameOf(node: Node): string {
  return node.type === "number" ? node.text : (fieldName(node) ?? "…");
}

/** Returns the name of the field that a node reads, such as `order.amount`. */
export function fieldName(node: Node): string | undefined {
  const chain = chainOf(node);
  return chain && formatPath([chain.name, ...chain.path]);
}
