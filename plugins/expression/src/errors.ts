import { isValidJson } from "@mqb/json";
import { defineErrors, errorRow } from "@mqb/sdk";

/** Number of characters of a long expression that are shown around the error. */
const CONTEXT_LENGTH = 160;
const HEAD_BYTES = 64;

/** Evaluation errors never contain message values. */
export const expressionErrors = defineErrors("MQB_EXPRESSION", {
  SYNTAX: errorRow<{ source: string; at: number; reason: string; suggestion?: string }>({
    kind: "config",
    message: ({ source, at, reason, suggestion }) => {
      const from = Math.max(0, at - CONTEXT_LENGTH / 2);
      const line = source.slice(from, from + CONTEXT_LENGTH).replace(/[\r\n\t]/g, " ");
      // The suggestion precedes the source line, because a hint would follow the caret.
      const didYouMean = suggestion === undefined ? "" : `; did you mean "${suggestion}"?`;
      const subject = reason.startsWith("the expression ") ? "" : " of the expression";
      return `${reason}, at column ${at + 1}${subject}${didYouMean}\n  ${line}\n  ${" ".repeat(at - from)}^`;
    },
  }),
  INDEXED: errorRow<{ source: string; path: string }>({
    kind: "config",
    message: (p) => `the expression "${p.source}" reads ${p.path}: array indices are not supported here`,
    hint: "set lenient: true, or test every item with some(list, # == value)",
  }),
  NOT_A_PREDICATE: errorRow<{ source: string }>({
    kind: "config",
    message: (p) => `the expression "${p.source}" sets a value, but tests nothing`,
    hint: "end it with a condition, or join comparisons with `and` instead of `;`",
  }),
  EVALUATION: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => p.reason,
  }),
  NOT_AN_OBJECT: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `the expression requires a JSON object, but the payload is ${p.what}`,
  }),
  NOT_A_BOOLEAN: errorRow<{ type: string }>({
    kind: "permanent",
    message: (p) => `the expression returns a ${p.type}, not true or false`,
  }),
  STEP_LIMIT: errorRow<{ limit: number }>({
    kind: "permanent",
    message: (p) => `the expression took more than ${p.limit} steps for one message`,
  }),
});

/** Creates the error for a payload without fields. The remedy is in the message, because a wrapping error has its own hint. */
export function notAnObject(payload: Uint8Array): Error {
  if (payload.length === 0) return expressionErrors.NOT_AN_OBJECT({ what: "empty" });

  const isArray = /^\s*\[/.test(String.fromCharCode(...payload.subarray(0, HEAD_BYTES))) && isValidJson(payload);
  const what = isArray
    ? "an array; put it in a field with an earlier step, `transform: { mapping: { rows: $ } }`, or read each item with `split`"
    : "not one; put it in a field with an earlier step, `edit: { wrap: text }`";
  return expressionErrors.NOT_AN_OBJECT({ what });
}

/** Creates an evaluation error. */
export function evaluationError(reason: string): Error {
  return withoutStack(reason);
}

/** The stack would show only the evaluator, and capturing it would be the largest cost of a failing message. */
function withoutStack(reason: string, hint?: string): Error {
  const { stackTraceLimit } = Error;
  // Unlike an assignment, this does not throw under `--frozen-intrinsics`.
  Reflect.set(Error, "stackTraceLimit", 0);
  try {
    return expressionErrors.EVALUATION({ reason }, hint === undefined ? {} : { hint });
  } finally {
    Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  }
}

const UNREADABLE = Symbol("unreadable value");

/** Creates the error for a value that is present but cannot be read. A null in another field never excuses it. */
export function unreadableValue(reason: string, hint?: string): Error {
  const error = withoutStack(reason, hint);
  return Object.defineProperty(error, UNREADABLE, { value: true });
}

export function isUnreadableValue(error: unknown): boolean {
  return error instanceof Error && UNREADABLE in error;
}
