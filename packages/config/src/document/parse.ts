import { type Document, type ErrorCode, parseDocument, visit } from "yaml";
import { type ConvertOptions, convert } from "./convert.ts";
import { type DeferredText, deferReferences } from "./deferred.ts";
import { nodesOf, type TextNode } from "./nodes.ts";
import type { DocumentProblem } from "./problem.ts";
import {
  type IndexedText,
  indexLines,
  locationAt,
  NO_CHILDREN,
  type SourceNode,
  type SourceText,
} from "./source-map.ts";
import { type Environment, substitute } from "./substitute.ts";

/** A parsed source: plain values and their source map. */
export interface ParsedText {
  /** Absent when the text cannot be parsed. */
  readonly value?: unknown;
  readonly sourceNode: SourceNode;
  readonly problems: readonly DocumentProblem[];
  /** Names of all referenced variables. */
  readonly variables: ReadonlySet<string>;
}

/** The parser's message for an unquoted value that contains `: `. */
const COLON_IN_VALUE = "Nested mappings are not allowed in compact mappings";
const HINTS: Partial<Record<ErrorCode, string>> = {
  TAB_AS_INDENT: "indent with spaces",
  BAD_SCALAR_START: "put the value in quotes",
  BAD_DQ_ESCAPE: "write \\\\ for a backslash, or use single quotes",
  BLOCK_AS_IMPLICIT_KEY: "put the whole value in quotes",
  TAG_RESOLVE_FAILED: "put a value that begins with ! in quotes",
};
/** In UTF-16 code units. Enough for 5,000 routes. */
const MAX_TEXT = 1024 * 1024;
/** One typo can cause a cascade of parser errors. */
const MAX_ERRORS = 50;

/** Parses YAML 1.2 or JSON and substitutes variables. Errors are returned as problems. */
export function parseText(input: SourceText, environment: Environment): ParsedText {
  if (input.text.length > MAX_TEXT) return tooLong(input);
  const source = indexLines(input);
  const fromProcess = (name: string): string | undefined => environment[name];
  const isInDocument = (name: string): boolean => environment[name] === undefined;
  const initial = parseYaml(source.text, source);
  if (initial.errors.length === 0) {
    const documentVars = envVars(initial.root, fromProcess);
    return finish(initial.root, source, { lookup: (name) => fromProcess(name) ?? documentVars[name], isInDocument });
  }
  if (source.format === "json") return failed(source, initial.errors);

  // `{ path: ${FILE} }` is invalid YAML before substitution. Only the process environment applies here, because
  // `env_vars` is known only after parsing.
  const deferred = deferReferences(source.text, fromProcess);
  if (deferred.text === source.text) return failed(source, initial.errors);
  const retried = parseYaml(deferred.text, source, deferred);
  if (retried.errors.length > 0) return failed(source, retried.errors);
  const documentVars = envVars(retried.root, fromProcess, deferred);
  return finish(retried.root, source, {
    lookup: (name) => fromProcess(name) ?? documentVars[name],
    isInDocument,
    deferred,
  });
}

interface Parsed {
  /** Absent when the text is empty. */
  readonly root?: TextNode | undefined;
  readonly errors: readonly DocumentProblem[];
}

function parseYaml(text: string, source: IndexedText, deferred?: DeferredText): Parsed {
  // Log level `silent` would drop a second document without an error. Duplicate keys are detected during conversion,
  // because the parser's check is quadratic.
  const document = parseDocument(text, {
    merge: source.format === "yaml",
    prettyErrors: false,
    logLevel: "error",
    uniqueKeys: false,
  });
  const unclosed = unclosedQuote(document, source, deferred);
  if (unclosed.length > 0) return { root: undefined, errors: unclosed };
  const errors: DocumentProblem[] = [];
  const lines = new Set<number>();
  for (const error of [...document.errors, ...document.warnings]) {
    const at = locationAt(source, deferred?.origin(error.pos[0]) ?? error.pos[0]);
    // Report only the first error of each line.
    if (lines.has(at.line)) continue;
    if (lines.size >= MAX_ERRORS) break;
    lines.add(at.line);
    errors.push({ level: "error", path: [], at, ...describe(error.code, error.message, source, at) });
  }
  if (source.format === "json" && errors.length === 0) errors.push(...strictJson(source));
  return { root: nodesOf(document), errors };
}

/** Rejects YAML syntax that is invalid in JSON: comments, single quotes and trailing commas. */
function strictJson(source: IndexedText): DocumentProblem[] {
  try {
    JSON.parse(source.text);
    return [];
  } catch (error) {
    const { message } = error as Error;
    const offset = Number(/at position (\d+)/.exec(message)?.[1] ?? 0);
    // Node.js may quote the surrounding text, which can contain a secret unknown to the redactor.
    const reason = message.replace(/, (?:\.\.\.)?".*$/s, "");
    return [
      {
        level: "error",
        code: "MQB_CONFIG_SYNTAX",
        path: [],
        message: `not JSON: ${reason}`,
        at: locationAt(source, offset),
      },
    ];
  }
}

function describe(
  code: ErrorCode,
  message: string,
  source: IndexedText,
  at: { readonly line: number },
): { code: string; message: string; hint?: string } {
  const base = { code: "MQB_CONFIG_SYNTAX" };
  if (code === "MULTIPLE_DOCS") {
    const hint = "remove the line ---, and put the routes into one map";
    return { ...base, message: "a second YAML document starts here, but only one is allowed", hint };
  }
  if (/call stack/.test(message)) return { code: "MQB_CONFIG_LIMIT_EXCEEDED", message: "values are nested too deeply" };
  const line = source.text.slice(source.lines[at.line - 1], source.lines[at.line]);
  const what = message.startsWith(COLON_IN_VALUE)
    ? 'the value holds ": ", which begins a map'
    : withoutSourceText(message);
  const text = `${syntaxPrefix(source)}: ${what}`;
  const reference = /\$\{[A-Za-z_]\w*[^}]*\}/.exec(line.slice(0, line.lastIndexOf("}") + 1))?.[0];
  if (reference !== undefined)
    return { ...base, message: text, hint: `put the value with ${withoutDefault(reference)} in quotes` };
  const hint = HINTS[code];
  if (hint !== undefined) return { ...base, message: text, hint };
  return { ...base, message: text };
}

function syntaxPrefix({ format }: SourceText): string {
  return `not ${format === "json" ? "JSON" : "YAML"}`;
}

/** Reports an unclosed quote where it opens, instead of the follow-up errors at the end of the text. */
function unclosedQuote(document: Document.Parsed, source: IndexedText, deferred?: DeferredText): DocumentProblem[] {
  if (!document.errors.some(({ message }) => /^Missing closing ["']quote/.test(message))) return [];
  let start: number | undefined;
  visit(document, {
    Scalar(_, { type, range }) {
      if ((type === "QUOTE_DOUBLE" || type === "QUOTE_SINGLE") && range) start = Math.max(start ?? 0, range[0]);
    },
  });
  if (start === undefined) return [];
  const offset = deferred?.origin(start) ?? start;
  const quote = source.text[offset];
  const message = `${syntaxPrefix(source)}: the quote ${quote} that opens here is never closed`;
  const at = locationAt(source, offset);
  return [{ level: "error", code: "MQB_CONFIG_SYNTAX", path: [], message, hint: `add the closing ${quote}`, at }];
}

/** A default may be a secret. */
function withoutDefault(reference: string): string {
  return reference.replace(/:-.*$/, ":-…}");
}

/** The parser quotes the offending text, which can contain a secret unknown to the redactor. */
function withoutSourceText(message: string): string {
  return message
    .replace(/(?<=\w): .*$/s, "")
    .replace(/(escape sequence|Unknown directive) .*$/s, "$1")
    .replace(/ ![^\s]*/g, "");
}

function finish(root: TextNode | undefined, source: IndexedText, options: ConvertOptions): ParsedText {
  const { value, sourceNode, problems, variables, limitExceeded } = convert(root, source, options);
  // Not all values were inspected for secrets, so none may be shown.
  if (limitExceeded) return failed(source, problems);
  if (problems.some((problem) => problem.level === "error")) return { sourceNode, problems, variables };
  return { value, sourceNode, problems, variables };
}

function failed(source: IndexedText, problems: readonly DocumentProblem[]): ParsedText {
  return { sourceNode: { source, value: 0, children: NO_CHILDREN }, problems, variables: new Set() };
}

function tooLong({ name, format, text }: SourceText): ParsedText {
  const source = indexLines({ name, format, text: "" });
  const message = `the text has ${text.length} characters, more than the limit of ${MAX_TEXT} for a configuration`;
  const hint = "distribute the routes over several configurations";
  const at = locationAt(source, 0);
  return failed(source, [{ level: "error", code: "MQB_CONFIG_LIMIT_EXCEEDED", path: [], message, hint, at }]);
}

/** The document's `env_vars` as strings. They may reference the process environment. */
function envVars(
  root: TextNode | undefined,
  lookup: (name: string) => string | undefined,
  deferred?: DeferredText,
): Readonly<Record<string, string>> {
  const vars: Record<string, string> = Object.create(null);
  if (root?.kind !== "map") return vars;
  for (const { key, value } of root.pairs) {
    if (key?.kind !== "scalar" || (key.value !== "env_vars" && key.value !== "envVars") || value?.kind !== "map")
      continue;
    for (const { key: name, value: item } of value.pairs) {
      if (name?.kind !== "scalar" || item?.kind !== "scalar") continue;
      // Use the source text so that 012345 keeps its leading zero.
      vars[name.text] = substitute(deferred?.restore(item.text) ?? item.text, lookup).text;
    }
  }
  return vars;
}
