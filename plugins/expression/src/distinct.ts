/** Recognizes the formulas that keep different values different, as one for a key must. */
import { chainOf } from "./compile/fields.ts";
import type { Node } from "./syntax/tree.ts";

const CONVERSIONS = ["string", "number"];

/**
 * Returns the top-level fields for which two values always give two results, as long as the other fields are the same. That
 * holds for `id + 1000` and `"eu-" + string(id)`, but not for `id % 4` or `lower(id)`. In doubt, a field is not listed.
 */
export function distinguishedFields(node: Node): string[] {
  const operands = operandsOf(node);
  if (!operands) return [];

  // In `id - id`, the operands cancel each other.
  const isReadOnce = (name: string): boolean => operands.filter((operand) => operand.name === name).length === 1;
  return operands.filter(({ name, isWhole }) => isWhole && isReadOnce(name)).map(({ name }) => name);
}

interface Operand {
  readonly name: string;
  /** It is the field itself, and not one of its members. `_id["$oid"]` only removes the wrapper of Extended JSON. */
  readonly isWhole: boolean;
}

/** Returns the fields that a formula reads, or `undefined` if it has an operation that cannot be reversed. */
function operandsOf(node: Node): Operand[] | undefined {
  const chain = chainOf(node);
  if (chain) return [{ name: chain.name, isWhole: chain.path.every((step) => String(step).startsWith("$")) }];

  const inputs = reversibleInputs(node)?.map(operandsOf);
  return inputs?.every((operands) => operands !== undefined) ? inputs.flat() : undefined;
}

function reversibleInputs(node: Node): readonly Node[] | undefined {
  switch (node.type) {
    case "literal":
    case "number":
      return [];
    case "template":
      return node.parts.filter((part) => typeof part !== "string");
    case "unary":
      return node.operator === "not" ? undefined : [node.of];
    case "call":
      return CONVERSIONS.includes(node.name) ? node.inputs : undefined;
    case "binary": {
      const inputs = [node.left, node.right];
      const scales =
        node.operator === "*" && inputs.some((input) => input.type === "number" && Number(input.text) >= 1);
      return scales || node.operator === "+" || node.operator === "-" ? inputs : undefined;
    }
    default:
      return undefined;
  }
}
