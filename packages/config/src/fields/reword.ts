import { nearest, type Problem } from "@mqb/core";
import type { Path } from "../document/source-map.ts";
import { knownNames } from "../known-packages.ts";
import { middlewareFor } from "../uri/elsewhere.ts";
import { keyOfPath } from "./coerce.ts";
import { unitHint } from "./explain.ts";
import { type Field, memberOf, membersOf } from "./field.ts";
import { suggestOption, withDescribe } from "./option-hint.ts";
import type { VisitedValue } from "./walk.ts";

type Rewording = Pick<Problem, "hint"> & { readonly message?: string };

/** The document context of a problem. */
interface DocumentContext {
  readonly route: string;
  /** Whether the path has a value. */
  readonly isWritten: boolean;
  readonly value: unknown;
  /** The value formatted for messages. */
  readonly displayValue: string;
  /** The names of the document's publishers; absent without a document. */
  readonly publishers?: readonly string[];
}

const GUARANTEES = ["at_most_once", "at_least_once", "effectively_once"];
const UNKNOWN_HINT = "neither mqb nor a known plugin has it; see docs/reference for the";

/** Rephrases a problem from core or a plugin in terms of the document. Returns undefined to keep it unchanged. */
export function rewordProblem(problem: Problem, context: DocumentContext): Rewording | undefined {
  const { code, path, message, hint } = problem;
  const name = String(path.at(-1));
  switch (code) {
    case "MQB_CONFIG_MISSING":
      if (path.length !== 1 || name !== "input" || !context.isWritten || context.value !== null) return undefined;
      return {
        message: `"input" of route "${context.route}" is null, and null can only be an output`,
        hint: "e.g. input: { memory: { topic: a } }",
      };
    case "MQB_CONFIG_TWO_ENDPOINTS":
      if (hint !== undefined) return undefined;
      return { hint: `keep one, or write a route for each${isOutput(path) ? ", or list both under fanout" : ""}` };
    case "MQB_CONFIG_UNKNOWN_ENDPOINT":
    case "MQB_CONFIG_UNKNOWN_MIDDLEWARE":
      return hint?.startsWith("known:") ? suggestKnownName(code, message) : undefined;
    case "MQB_CONFIG_WRONG_SIDE":
      return name === "fanout" ? { hint: "for several inputs write one route each" } : undefined;
    case "MQB_STANDARD_REF_UNKNOWN":
      return context.publishers && unknownPublisher(message, context.publishers, context.value);
    case "MQB_CONFIG_VALUE":
      return invalidValue(problem, context);
    default:
      return undefined;
  }
}

function isOutput(path: Problem["path"]): boolean {
  return path.length === 1 && path[0] === "output";
}

/** Core's suggestions cover only installed names. */
function suggestKnownName(code: string, message: string): Rewording {
  const what = code === "MQB_CONFIG_UNKNOWN_ENDPOINT" ? "endpoint" : "middleware";
  const written = /"(.*)"$/.exec(message)?.[1] ?? "";
  const near = nearest(written, knownNames(what));
  return { hint: near === undefined ? `${UNKNOWN_HINT} ${what}s` : `did you mean "${near}"?` };
}

function unknownPublisher(message: string, publishers: readonly string[], value: unknown): Rewording {
  const displayValue = /under the name (".*?"); /.exec(message)?.[1] ?? "";
  const near = typeof value === "string" ? nearest(value, publishers) : undefined;
  const add = `add it at the top level: publishers: { ${displayValue.replace(/^"([A-Za-z_][\w-]*)"$/, "$1")}: { … } }`;
  return {
    message: `there is no publisher ${displayValue}`,
    hint: near === undefined ? `known: ${publishers.join(", ") || "none"}; ${add}` : `did you mean "${near}"?`,
  };
}

function invalidValue({ path, message }: Problem, { value, displayValue }: DocumentContext): Rewording | undefined {
  const cannot = /^(".*") is a string that does not fit: (cannot .*); (use .*)$/.exec(message);
  if (cannot) return { message: `${cannot[1]} ${cannot[2]}`, hint: cannot[3]! };
  if (path.length !== 1) return undefined;
  if (path[0] === "required_delivery") {
    const suggestion = typeof value === "string" ? nearestGuarantee(value) : undefined;
    return {
      message: `${message}, not ${displayValue}`,
      ...(suggestion === undefined ? {} : { hint: `did you mean "${suggestion}"?` }),
    };
  }
  if (typeof value !== "string" && typeof value !== "bigint") return undefined;
  const withValue = message.replace(/not a (?:string|bigint)$/, `not ${displayValue}`);
  if (typeof value !== "string" || !/must be an integer/.test(withValue)) return { message: withValue };
  const hint = /^\d+$/.test(value) ? "write it without quotes" : unitHint(value, String(path[0]));
  return { message: withValue, ...(hint === undefined ? {} : { hint }) };
}

/** Drops "missing field" problems that are caused by a misspelled or misplaced field that is also reported. */
export function withoutFollowUps<P extends Problem>(problems: readonly P[]): readonly P[] {
  const unknown = problems.filter(({ code }) => code === "MQB_CONFIG_UNKNOWN_FIELD");
  if (unknown.length === 0) return problems;
  return problems.filter((problem) => {
    if (problem.code !== "MQB_CONFIG_MISSING") return true;
    const name = String(problem.path.at(-1));
    const parentPath = problem.path.slice(0, -1);
    const owner = String(parentPath.at(-1));
    return !unknown.some(({ path, hint }) => {
      const isSibling = path.length === problem.path.length && parentPath.every((step, index) => path[index] === step);
      if (isSibling) return hint?.startsWith(`did you mean "${name}"`);
      return path.at(-1) === name && hint === `"${name}" is a field of "${owner}": indent it below "${owner}"`;
    });
  });
}

function nearestGuarantee(text: string): string | undefined {
  return /exact/i.test(text) ? GUARANTEES[2] : nearest(text, GUARANTEES);
}

/** Improves core's hint for an unknown field, which considers only misspellings of its siblings. */
export function unknownFieldHint(problem: Problem, visited: ReadonlyMap<string, VisitedValue>): Rewording {
  const { path, hint = "" } = problem;
  const isList = hint.startsWith("known:");
  const misplaced = isList ? misplacedHint(problem, visited) : undefined;
  const owner = visited.get(keyOfPath(path))?.owner;
  const shape = owner && fieldAt(path.slice(0, -owner.path.length), visited);
  if (!owner || !shape) return misplaced === undefined ? {} : { hint: misplaced };
  if (!isList) return hint.startsWith("did you mean") ? { hint: withDescribe(hint, owner.name) } : {};
  const name = owner.path.join(".");
  const side = path[0] === "input" ? "input" : "output";
  const elsewhere = middlewareFor(name);
  const suggestion = suggestOption({ name, shape, owner: owner.name, side, elsewhere });
  const isSameName = suggestion === undefined || suggestion.includes(`${String(path.at(-1))}"?`);
  return { hint: withDescribe((isSameName ? misplaced : undefined) ?? suggestion ?? hint, owner.name) };
}

/** Suggests where an unknown field belongs if a neighboring level has a field of that name. */
function misplacedHint({ path }: Problem, visited: ReadonlyMap<string, VisitedValue>): string | undefined {
  const name = path.at(-1);
  if (typeof name !== "string") return undefined;
  const parentPath = path.slice(0, -1);
  if (parentPath.length === 0) {
    if (nearest(name, ["middlewares"])) return `"middlewares" belongs in "input" or "output", next to the endpoint`;
    return inEndpoint(name, visited);
  }
  const own = fieldAt(parentPath, visited);
  const child = own && membersOf(own).find((member) => has(memberOf(own, member), name));
  if (child !== undefined) return `"${name}" is a field of "${child}"; write ${child}: { ${name}: … }`;
  const outer = fieldAt(parentPath.slice(0, -1), visited);
  return outer && has(outer, name)
    ? `"${name}" belongs next to "${String(parentPath.at(-1))}", not inside it`
    : undefined;
}

/** An endpoint field at route level is usually an indentation error. */
function inEndpoint(name: string, visited: ReadonlyMap<string, VisitedValue>): string | undefined {
  for (const { path, owner, field } of visited.values()) {
    if (path.length !== 2 || owner === undefined || !has(field, name)) continue;
    return `"${name}" is a field of "${owner.name}": indent it below "${String(path[1])}"`;
  }
  return undefined;
}

function fieldAt(path: Path, visited: ReadonlyMap<string, VisitedValue>): Field | undefined {
  return visited.get(keyOfPath(path))?.field;
}

function has(field: Field | undefined, name: string): boolean {
  return field !== undefined && membersOf(field).includes(name);
}
