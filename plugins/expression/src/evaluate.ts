import type { JsonValue } from "@mqb/json";
import { member } from "./compile/access.ts";
import { compile } from "./compile/compile.ts";
import { Fields } from "./compile/fields.ts";
import { type Code, Frame, type Source } from "./compile/frame.ts";
import { parseExpression, parseUnary } from "./syntax/parser.ts";
import type { Node } from "./syntax/tree.ts";
import { fromJson, toJson, type Value } from "./value.ts";

/** A compiled expression over plain JSON instead of messages, for tools and tests. */
export interface Expression {
  /** Returns the value as JSON. The members of `context` provide all names, including `$` and `meta`. */
  evaluate(context: JsonValue): string;
}

/** Compiles a standard expression. Throws `config` errors. */
export function compileExpression(source: string): Expression {
  return createExpression(source, parseExpression(source));
}

/** Compiles a unary expression, a test of the context's member `$`. Throws `config` errors. */
export function compileUnary(source: string): Expression {
  return createExpression(source, parseUnary(source));
}

function createExpression(source: string, node: Node): Expression {
  const fields = new Fields();
  const code = compile(node, { source, fields, variables: new Set() });
  return { evaluate: (context) => toJson(evaluate(code, fields, fromJson(context))) };
}

function evaluate(code: Code, fields: Fields, context: Value): Value {
  const at = (path: readonly (string | number)[]): Value => path.reduce<Value>(member, context);
  const source: Source = {
    field: (slot) => at(fields.paths[slot]!),
    plainNumber: () => undefined,
    equalsString: (slot, text) => at(fields.paths[slot]!) === text,
    meta: (key) => at(["meta", key]),
    allMetadata: () => at(["meta"]),
    root: () => context,
  };
  const frame = new Frame(source);
  frame.locals.set("$", at(["$"]));
  return code(frame);
}
