import { evaluationError } from "../errors.ts";
import type { Node } from "../syntax/tree.ts";
import { isNumber, type Value } from "../value.ts";
import { chainOf, shownPath } from "./fields.ts";
import type { Operator } from "./operators.ts";

/** A binary operator and its operand nodes. */
interface Sides {
  readonly operator: string;
  readonly left: Node;
  readonly right: Node;
  /** Whether numeric strings were already converted. */
  readonly asNumbers: boolean;
}

/** Wraps an operator so that type errors name the string operands and suggest a fix, without revealing values. */
export function withOperandErrors(compute: Operator, sides: Sides): Operator {
  return (left, right) => {
    try {
      return compute(left, right);
    } catch (error) {
      throw textsOf(sides, left, right) ?? error;
    }
  };
}

function textsOf({ operator, left, right, asNumbers }: Sides, a: Value, b: Value): Error | undefined {
  const sides = [
    { node: left, value: a },
    { node: right, value: b },
  ];
  const texts = sides.filter(({ value }) => typeof value === "string").map(({ node }) => nameOf(node));
  const takesTexts = sides.every(({ value }) => typeof value === "string" || isNumber(value));
  if (texts.length === 0 || !takesTexts) return undefined;
  const what = texts.join(" and ");
  if (asNumbers) return evaluationError(`${what} is a non-numeric string, and ${operator} compares it with one`);
  const written = sides.map(({ node, value }) =>
    typeof value === "string" ? `number(${nameOf(node)})` : nameOf(node),
  );
  const dates = texts.length === 2 && "<>=".includes(operator[0]!) ? ", or d(…) on both sides for times" : "";
  const are = texts.length === 2 ? "are strings" : "is a string";
  return evaluationError(
    `${what} ${are}, and ${operator} takes numbers: write ${written.join(` ${operator} `)}${dates}`,
  );
}

/** Returns a name such as `order.amount`, or `…` for a computed operand. */
function nameOf(node: Node): string {
  if (node.type === "number") return node.text;
  const chain = chainOf(node);
  return chain ? shownPath([chain.name, ...chain.path]) : "…";
}
