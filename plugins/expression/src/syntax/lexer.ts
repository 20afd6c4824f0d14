import { expressionErrors } from "../errors.ts";

export interface Token {
  readonly kind: "number" | "text" | "name" | "operator" | "template" | "end";
  /** The operator, name, string contents, or number without underscores. */
  readonly text: string;
  /** Offset in the source. */
  readonly at: number;
  /** A template's alternating literals and expressions, starting and ending with a literal. */
  readonly parts?: readonly (string | { readonly source: string; readonly at: number })[];
}

/** The C-style spellings of the logical operators. */
const ALIASES: Readonly<Record<string, string>> = { "&&": "and", "||": "or", "!": "not" };
const OPERATORS = ["==", "!=", "<=", ">=", "??", "&&", "||", "..", ..."+-*/%^<>=?:,.;()[]{}!"];
const KEYWORDS: Readonly<Record<string, string>> = { and: "and", or: "or", not: "not", in: "in" };
const WHITESPACE = /\s*/y;
const NUMBER = /\d[\d_]*(?:\.(?!\.)[\d_]*)?(?:e[+-]?\d+)?/y;
const NAME = /[A-Za-z_$#][\w$#]*/y;

/**
 * Tokenizes an expression. The last token is `end`.
 * @throws A `config` error that shows the location.
 */
export function tokenize(source: string): Token[] {
  const tokens: Token[] = [];
  let at = 0;
  for (;;) {
    at = matchEnd(WHITESPACE, source, at)!;
    if (at >= source.length) break;
    const [token, next] = tokenAt(source, at);
    tokens.push(token);
    at = next;
  }
  tokens.push({ kind: "end", text: "the end", at: source.length });
  return tokens;
}

function tokenAt(source: string, at: number): [Token, number] {
  const first = source[at]!;
  if (first === '"' || first === "'") {
    const close = source.indexOf(first, at + 1);
    if (close < 0) throw unexpected(source, at, "unterminated string");
    return [{ kind: "text", text: source.slice(at + 1, close), at }, close + 1];
  }
  if (first === "`") return template(source, at);
  const number = matchEnd(NUMBER, source, at);
  if (number !== undefined) {
    return [{ kind: "number", text: source.slice(at, number).replaceAll("_", ""), at }, number];
  }
  const name = matchEnd(NAME, source, at);
  if (name !== undefined) {
    const text = source.slice(at, name);
    const keyword = Object.hasOwn(KEYWORDS, text) ? KEYWORDS[text] : undefined;
    return [{ kind: keyword === undefined ? "name" : "operator", text: keyword ?? text, at }, name];
  }
  const operator = OPERATORS.find((candidate) => source.startsWith(candidate, at));
  if (operator === undefined) {
    const character = String.fromCodePoint(source.codePointAt(at)!);
    throw unexpected(source, at, `"${character}" is not expected here`);
  }
  const text = ALIASES[operator] ?? operator;
  return [{ kind: "operator", text, at }, at + operator.length];
}

function template(source: string, start: number): [Token, number] {
  const parts: (string | { source: string; at: number })[] = [];
  let text = "";
  let at = start + 1;
  while (source[at] !== "`") {
    if (at >= source.length) throw unexpected(source, start, "unterminated template");
    if (!source.startsWith("${", at)) {
      text += source[at++];
      continue;
    }
    const close = source.indexOf("}", at);
    if (close < 0) throw unexpected(source, at, "unterminated ${");
    parts.push(text, { source: source.slice(at + 2, close), at: at + 2 });
    text = "";
    at = close + 1;
  }
  parts.push(text);
  return [{ kind: "template", text: "a template", at: start, parts }, at + 1];
}

function matchEnd(pattern: RegExp, source: string, at: number): number | undefined {
  pattern.lastIndex = at;
  return pattern.test(source) ? pattern.lastIndex : undefined;
}

function unexpected(source: string, at: number, reason: string): Error {
  return expressionErrors.SYNTAX({ source, at, reason });
}
