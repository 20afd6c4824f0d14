import type { ExpressionOptions } from "@mqb/sdk/unstable";
import { expressionErrors } from "../errors.ts";
import { asField, isConstant, standardCall, standardTokens, wordTest } from "./sql.ts";
import { type Token, tokenize } from "./lexer.ts";
import type { Assignment, CallNode, Node } from "./tree.ts";

/** Operator precedence. All operators are left-associative except `^`. */
const PRECEDENCE: Readonly<Record<string, number>> = {
  or: 1,
  and: 2,
  "==": 3,
  "!=": 3,
  "<": 3,
  ">": 3,
  "<=": 3,
  ">=": 3,
  in: 3,
  "not in": 3,
  "+": 4,
  "-": 4,
  "*": 6,
  "/": 6,
  "%": 6,
  "^": 7,
  "??": 8,
};
/** `not` binds more loosely than addition and more tightly than comparisons. */
const NOT_PRECEDENCE = 4;
const SIGN_PRECEDENCE = 9;
const MAX_DEPTH = 200;
/** Each operator nests a closure call. `in [ … ]` has no length limit. */
const MAX_CHAIN = 1000;

const COMPARISON = 3;
const TEST_WORDS = /^(?:is|i?like|between|contains|matches)$/i;
const WORD_OPERATORS = ["and", "or", "in"];

/**
 * Parses an expression. The grammar is ZEN, as in mq-bridge, with the spellings of SQL.
 *
 * A few expressions are valid in both with different meanings: in ZEN, `"a" == 1` compares two constants and `NULL` is a field.
 * Unless `lenient` is set, a valid ZEN expression keeps its meaning.
 * @throws A `config` error that shows the location.
 */
export function parseExpression(source: string, { lenient, isField }: ExpressionOptions = {}): Node {
  const tokens = tokenize(source);
  const mayAssign = !isField || tokens.some(({ kind, text }) => kind === "operator" && text === ";");

  if (!lenient) {
    try {
      return new Parser(source, tokens, 0).program(mayAssign);
    } catch {
      // The whole grammar accepts it, or reports the error.
    }
  }
  return new Parser(source, standardTokens(source), 0, true).program(mayAssign);
}

/**
 * Parses a unary expression about the value `$`: tests joined by `and`, `or` or commas (meaning `or`). A test is a
 * comparison without a left operand (`> 5`, `in ["a"]`), a range, an expression with `$`, or a value.
 */
export function parseUnary(source: string): Node {
  return new Parser(source, tokenize(source), 0).tests();
}

class Parser {
  private readonly source: string;
  private readonly tokens: readonly Token[];
  private readonly acceptsSql: boolean;
  private at = 0;
  private depth: number;
  private readsSubject = false;

  constructor(source: string, tokens: readonly Token[], depth: number, acceptsSql = false) {
    this.acceptsSql = acceptsSql;
    this.source = source;
    this.tokens = tokens;
    this.depth = depth;
  }

  program(mayAssign: boolean): Node {
    const start = this.token.at;
    const assignments: Assignment[] = [];
    let result: Node | undefined;
    while (this.token.kind !== "end") {
      const path = mayAssign && this.assignmentTarget();
      if (path) assignments.push([path, this.expression()]);
      else {
        result = this.expression();
        // As a comparison, `items[0].n = 5` would replace the document with a boolean.
        if (mayAssign && /^=(?!=)/.test(this.source.slice(result.at)))
          throw this.syntaxError(result.at, "only a name can be assigned; use == to compare");
        break;
      }
      if (!this.accept(";")) break;
    }
    if (assignments.length === 0 && result === undefined) throw this.unexpected();
    this.end();
    if (assignments.length === 0) return result!;
    return { type: "block", at: start, assignments, ...(result ? { result } : {}) };
  }

  /** Consumes `a.b =` if it comes next. */
  private assignmentTarget(): Assignment[0] | undefined {
    if (this.token.kind !== "name") return undefined;
    const path: [string, ...string[]] = [this.token.text];
    let ahead = 1;
    for (; this.peekIs(ahead, ".") && this.tokens[this.at + ahead + 1]!.kind === "name"; ahead += 2)
      path.push(this.tokens[this.at + ahead + 1]!.text);
    if (!this.peekIs(ahead, "=")) return undefined;
    this.at += ahead + 1;
    return path;
  }

  tests(): Node {
    let left = this.conjunction();
    while (this.accept(",") || this.accept("or"))
      left = { type: "binary", at: left.at, operator: "or", left, right: this.conjunction() };
    this.end();
    return left;
  }

  private conjunction(): Node {
    let left = this.test();
    while (this.accept("and")) left = { type: "binary", at: left.at, operator: "and", left, right: this.test() };
    return left;
  }

  private test(): Node {
    const { at } = this.token;
    const subject: Node = { type: "name", at, name: "$" };
    const operator = this.comparison();
    if (operator !== undefined) return { type: "binary", at, operator, left: subject, right: this.binary(4) };
    this.readsSubject = false;
    const value = this.conditional(PRECEDENCE["=="]);
    if (this.readsSubject) return value;
    return { type: "binary", at, operator: value.type === "interval" ? "in" : "==", left: subject, right: value };
  }

  private comparison(): string | undefined {
    const operator = this.infix();
    if (operator === undefined || PRECEDENCE[operator] !== 3) return undefined;
    this.consumeInfix(operator);
    return operator;
  }

  private expression(): Node {
    if (++this.depth > MAX_DEPTH)
      throw this.syntaxError(this.token.at, `the expression nests too deeply: the limit is ${MAX_DEPTH} levels`);
    const node = this.conditional();
    this.depth--;
    return node;
  }

  private conditional(level = 1): Node {
    const when = this.binary(level);
    if (!this.accept("?")) return when;
    const then = this.expression();
    this.expect(":");
    return { type: "conditional", at: when.at, when, then, other: this.expression() };
  }

  private binary(level: number): Node {
    let left = this.unary();
    for (let count = 0; ; count++) {
      if (this.acceptsSql && level <= COMPARISON) left = this.sqlTest(left) ?? left;
      const operator = this.infix();
      if (operator === undefined || PRECEDENCE[operator]! < level) return left;
      if (count === MAX_CHAIN) throw this.syntaxError(this.token.at, `more than ${MAX_CHAIN} operators in a row`);
      const { at } = this.token;
      this.consumeInfix(operator);
      let right = this.binary(operator === "^" ? PRECEDENCE[operator]! : PRECEDENCE[operator]! + 1);
      if (this.acceptsSql && PRECEDENCE[operator] === COMPARISON && isConstant(right)) {
        left = this.column(left);
        if (operator.endsWith("in") && right.type !== "list") right = { type: "list", at, items: [right] };
      }
      left = { type: "binary", at, operator, left, right };
    }
  }

  private column(node: Node): Node {
    return this.source[node.at] === "'" ? node : asField(node);
  }

  /** Consumes `IS [NOT] NULL`, `[NOT] BETWEEN a AND b`, `[NOT] LIKE p` or a similar test if it comes next. */
  private sqlTest(written: Node): Node | undefined {
    const { kind, text, at } = this.tokens[this.at + Number(this.is("not"))]!;
    if (kind !== "name" || !TEST_WORDS.test(text)) return undefined;
    const [word, left] = [text.toLowerCase(), this.column(written)];
    const isNegated = this.accept("not");
    this.advance();
    const compare = (operator: string): Node => ({
      type: "binary",
      at,
      operator,
      left,
      right: this.binary(COMPARISON + 1),
    });
    let test: Node;
    if (word === "is") test = compare(this.accept("not") ? "!=" : "==");
    else if (word === "between") {
      const lower = compare(">=");
      this.expect("and");
      test = { type: "binary", at, operator: "and", left: lower, right: compare("<=") };
    } else test = wordTest(word, left, this.binary(COMPARISON + 1), at);
    return isNegated ? { type: "unary", at, operator: "not", of: test } : test;
  }

  private infix(): string | undefined {
    const { kind, text } = this.token;
    if (kind !== "operator") return undefined;
    if (text === "=" && this.acceptsSql) return "==";
    if (text === "not") return this.peekIs(1, "in") ? "not in" : undefined;
    return Object.hasOwn(PRECEDENCE, text) ? text : undefined;
  }

  private consumeInfix(operator: string): void {
    this.advance();
    if (operator === "not in") this.advance();
  }

  private unary(): Node {
    const { at, kind, text } = this.token;
    if (kind !== "operator" || (text !== "not" && text !== "-" && text !== "+")) return this.postfix();
    if (++this.depth > MAX_DEPTH)
      throw this.syntaxError(at, `the expression nests too deeply: the limit is ${MAX_DEPTH} levels`);
    this.advance();
    const notPrecedence = this.acceptsSql ? COMPARISON : NOT_PRECEDENCE;
    const of = this.binary(text === "not" ? notPrecedence : SIGN_PRECEDENCE);
    this.depth--;
    return { type: "unary", at, operator: text, of };
  }

  private postfix(): Node {
    let node = this.primary();
    for (;;) {
      const { at } = this.token;
      if (this.accept(".")) {
        if (this.token.kind !== "name") throw this.unexpected("a field");
        const { text: name, at: nameAt } = this.advance();
        if (this.accept("(")) node = { type: "method", at, of: node, name, inputs: this.list(")") };
        else
          node = { type: "member", at, end: nameAt + name.length, of: node, key: { type: "literal", at, value: name } };
      } else if (this.accept("[")) node = this.subscript(node, at);
      else return node;
    }
  }

  private subscript(of: Node, at: number): Node {
    if (this.accept(":")) {
      const to = this.binary(1);
      this.expect("]");
      return { type: "slice", at, of, to };
    }
    const key = this.binary(1);
    if (!this.accept(":")) {
      const end = this.token.at + 1;
      this.expect("]");
      return { type: "member", at, end, of, key };
    }
    const to = this.is("]") ? undefined : this.binary(1);
    this.expect("]");
    return { type: "slice", at, of, from: key, ...(to ? { to } : {}) };
  }

  private primary(): Node {
    const token = this.token;
    const { at, kind, text } = token;
    if (kind === "number") return this.advanceWith({ type: "number", at, text });
    if (kind === "text") return this.advanceWith({ type: "literal", at, value: text });
    if (kind === "template") {
      const parts = token.parts!.map((part) =>
        typeof part === "string" ? part : this.interpolation(part.source, part.at),
      );
      return this.advanceWith({ type: "template", at, parts });
    }
    if (kind === "name") return this.name();
    if (this.accept("(")) return this.bracketed(at, false);
    if (this.is("]")) {
      this.advance();
      return this.interval(this.binary(1), at, false);
    }
    if (this.accept("[")) return this.bracketed(at, true);
    if (this.accept("{")) return this.object(at);
    throw this.unexpected();
  }

  private name(): Node {
    const { at, text } = this.advance();
    if (text === "true" || text === "false") return { type: "literal", at, value: text === "true" };
    if (text === "null") return { type: "literal", at, value: null };
    if (text === "$") this.readsSubject = true;
    // ZEN would read `NOT (…)` as the call of a function that it does not have.
    if (text.toLowerCase() === "not" && this.is("(")) throw this.unexpected();
    if (this.accept("(")) return standardCall(this.call(text, at));
    return { type: "name", at, name: text };
  }

  private call(name: string, at: number): CallNode {
    if (this.accept(")")) return { type: "call", at, name, inputs: [] };
    const inputs = [this.expression()];
    let alias: string | undefined;
    if (this.token.kind === "name" && this.token.text === "as") {
      this.advance();
      if (this.token.kind !== "name") throw this.unexpected("a name");
      alias = this.advance().text;
    }
    while (this.accept(",")) inputs.push(this.expression());
    this.expect(")");
    return { type: "call", at, name, inputs, ...(alias === undefined ? {} : { alias }) };
  }

  /** A parenthesis or a list, either of which may turn out to be a range: `(1..5]`. */
  private bracketed(at: number, closed: boolean): Node {
    if (closed && this.accept("]")) return { type: "list", at, items: [] };
    const first = this.expression();
    if (this.is("..")) return this.interval(first, at, closed);
    if (!closed) {
      if (this.acceptsSql && this.accept(",")) return { type: "list", at, items: [first, ...this.list(")")] };
      this.expect(")");
      return first;
    }
    const items = [first];
    while (this.accept(",")) {
      if (this.is("]")) break;
      items.push(this.expression());
    }
    this.expect("]");
    return { type: "list", at, items };
  }

  private interval(from: Node, at: number, closed: boolean): Node {
    this.expect("..");
    const to = this.binary(1);
    if (this.accept("]")) return { type: "interval", at, from, to, closed: [closed, true] };
    if (!this.accept(")")) this.expect("[");
    return { type: "interval", at, from, to, closed: [closed, false] };
  }

  private object(at: number): Node {
    const members: [Node, Node][] = [];
    if (this.accept("}")) return { type: "object", at, members };
    do {
      const key = this.key();
      this.expect(":");
      members.push([key, this.expression()]);
    } while (this.accept(","));
    this.expect("}");
    return { type: "object", at, members };
  }

  private key(): Node {
    if (this.accept("[")) {
      const key = this.expression();
      this.expect("]");
      return key;
    }
    const { kind, at, text } = this.token;
    const word = kind === "operator" && /^[a-z]+$/.test(text);
    if (kind !== "name" && kind !== "text" && kind !== "number" && !word) throw this.unexpected("a key");
    return this.advanceWith({ type: "literal", at, value: text });
  }

  private list(close: string): Node[] {
    const items: Node[] = [];
    if (this.accept(close)) return items;
    do items.push(this.expression());
    while (this.accept(","));
    this.expect(close);
    return items;
  }

  /** Parses an expression in a template, with offsets relative to the entire source. */
  private interpolation(source: string, offset: number): Node {
    const padded = " ".repeat(offset) + source;
    const tokens = this.acceptsSql ? standardTokens(padded) : tokenize(padded);
    const parser = new Parser(this.source, tokens, this.depth + 1, this.acceptsSql);
    const node = parser.expression();
    parser.end();
    this.readsSubject ||= parser.readsSubject;
    return node;
  }

  private get token(): Token {
    return this.tokens[this.at]!;
  }

  private advance(): Token {
    const token = this.token;
    if (token.kind !== "end") this.at++;
    return token;
  }

  private advanceWith<N extends Node>(node: N): N {
    this.advance();
    return node;
  }

  private is(operator: string): boolean {
    return this.token.kind === "operator" && this.token.text === operator;
  }

  private peekIs(ahead: number, operator: string): boolean {
    const token = this.tokens[this.at + ahead];
    return token?.kind === "operator" && token.text === operator;
  }

  private accept(operator: string): boolean {
    if (!this.is(operator)) return false;
    this.at++;
    return true;
  }

  private expect(operator: string): void {
    if (!this.accept(operator)) throw this.unexpected(`"${operator}"`);
  }

  private end(): void {
    if (this.token.kind !== "end") throw this.unexpected("the end");
  }

  private unexpected(expected?: string): Error {
    const { kind, text, at } = this.token;
    if (kind === "end") return this.syntaxError(at, "the expression ends too early");
    const found = kind === "template" ? text : `"${text}"`;
    // An operator is missing between two values; it may be misspelled.
    const suggestion =
      kind === "name" && expected === "the end" ? WORD_OPERATORS.find((keyword) => isTypo(text, keyword)) : undefined;
    const expectation = expected === undefined || expected === "the end" ? "" : ` (expected ${expected})`;
    return this.syntaxError(at, `${found} is not expected here${expectation}`, suggestion);
  }

  private syntaxError(at: number, reason: string, suggestion?: string): Error {
    const location = { source: this.source, at: Math.min(at, this.source.length) };
    return expressionErrors.SYNTAX({ ...location, reason, ...(suggestion === undefined ? {} : { suggestion }) });
  }
}

/** Whether `text` is `word` in another case, or with one transposition, insertion or deletion. */
function isTypo(text: string, word: string): boolean {
  const lower = text.toLowerCase();
  if ([...lower].sort().join("") === [...word].sort().join("")) return true;
  const [short, long] = lower.length < word.length ? [lower, word] : [word, lower];
  const without = (at: number): string => long.slice(0, at) + long.slice(at + 1);
  return long.length === short.length + 1 && [...long].some((_, at) => without(at) === short);
}
