import { type MysqlQuoting, type SourceTable, sqlSegments } from "@mqb/sql/unstable";

interface Token {
  /** A `name` is quoted. A `group` is a pair of parentheses. */
  readonly kind: "word" | "name" | "string" | "symbol" | "group";
  /** Without quotes. */
  readonly text: string;
  readonly inner?: readonly Token[];
}

const DEFAULT_QUOTING: MysqlQuoting = { ansiQuotes: false, backslashEscapes: true };

const WORD_OR_SYMBOL = /([\w$\u0080-\uffff]+)|[^\s]/g;
const OUTLINES = { name: "`", string: "'", group: "()" };

/** A cursor over the tokens of a statement. Comments are omitted, and the content of executable comments is code. */
export class Tokens {
  private readonly list: readonly Token[];
  private at = 0;

  private constructor(list: readonly Token[]) {
    this.list = list;
  }

  static of(sql: string, quoting: MysqlQuoting = DEFAULT_QUOTING): Tokens {
    const levels: Token[][] = [[]];
    for (const { kind, start, end } of sqlSegments(sql, quoting)) {
      if (kind === "quoted") levels.at(-1)!.push(unquote(sql.slice(start, end)));
      if (kind !== "code") continue;
      for (const [text, word] of sql.slice(start, end).matchAll(WORD_OR_SYMBOL)) {
        const level = levels.at(-1)!;
        if (text === "(") {
          levels.push([]);
          level.push({ kind: "group", text, inner: levels.at(-1)! });
        } else if (text === ")" && levels.length > 1) levels.pop();
        else level.push({ kind: word === undefined ? "symbol" : "word", text });
      }
    }
    return new Tokens(levels[0]!);
  }

  get isAtEnd(): boolean {
    return this.at >= this.list.length;
  }

  /**
   * The remaining tokens for pattern matching, separated by spaces: words in upper case, a backtick for a quoted name,
   * an apostrophe for a string and `()` for a group.
   */
  get outline(): string {
    return this.list.slice(this.at).map(outlineOf).join(" ");
  }

  /** The remaining tokens with the content of strings and groups, for comparison. */
  get text(): string {
    return textOf(this.list.slice(this.at));
  }

  /** Consumes the first of these phrases, such as `IF EXISTS`, that follows, and returns it. */
  accept(...phrases: readonly string[]): string | undefined {
    for (const phrase of phrases) {
      const words = phrase.split(" ");
      const next = this.list.slice(this.at, this.at + words.length);
      if (next.map(outlineOf).join(" ") !== phrase) continue;
      this.at += words.length;
      return phrase;
    }
    return undefined;
  }

  /** Consumes the tokens up to and including the first of these phrases outside parentheses, or else all tokens. */
  skipPast(...phrases: readonly string[]): string | undefined {
    for (; !this.isAtEnd; this.at++) {
      const phrase = this.accept(...phrases);
      if (phrase !== undefined) return phrase;
    }
    return undefined;
  }

  /** Consumes and returns the tokens before the first of these words outside parentheses, or else all tokens. */
  takeUntil(...words: readonly string[]): Tokens {
    const start = this.at;
    while (!this.isAtEnd && !words.includes(outlineOf(this.list[this.at]!))) this.at++;
    return new Tokens(this.list.slice(start, this.at));
  }

  /** Consumes one token, and returns its outline. */
  next(): string {
    return this.isAtEnd ? "" : outlineOf(this.list[this.at++]!);
  }

  /** Consumes an identifier, if one follows. */
  name(): string | undefined {
    const token = this.list[this.at];
    if (token?.kind !== "word" && token?.kind !== "name") return undefined;
    this.at++;
    return token.text;
  }

  /** Consumes `table` or `schema.table`, if it follows. */
  table(defaultSchema: string): SourceTable | undefined {
    this.accept(".");
    const first = this.name();
    if (first === undefined) return undefined;
    const second = this.accept(".") && this.name();
    return second ? { schema: first, table: second } : { schema: defaultSchema, table: first };
  }

  /** Consumes a group, if one follows, and returns its content. */
  group(): Tokens | undefined {
    const inner = this.list[this.at]?.inner;
    if (inner) this.at++;
    return inner && new Tokens(inner);
  }

  /** Splits the remaining tokens at the commas outside parentheses. */
  clauses(): Tokens[] {
    const rest = this.copy();
    const clauses: Tokens[] = [];
    while (!rest.isAtEnd) {
      clauses.push(rest.takeUntil(","));
      rest.next();
    }
    return clauses;
  }

  /** Reads every remaining identifier, at any depth, as the name of a table. */
  mentions(defaultSchema: string): SourceTable[] {
    const found = new Map<string, SourceTable>();
    const pending = [this.copy()];
    for (const tokens of pending)
      while (!tokens.isAtEnd) {
        const isNumber = /^\d+$/.test(outlineOf(tokens.list[tokens.at]!));
        const group = tokens.group();
        const name = group || isNumber ? undefined : tokens.table(defaultSchema);
        if (group) pending.push(group);
        else if (name) found.set(`${name.schema}\0${name.table}`, name);
        else tokens.next();
      }
    return [...found.values()];
  }

  copy(): Tokens {
    return new Tokens(this.list.slice(this.at));
  }
}

/** Double quotes always give a name, because `SET STATEMENT` logs another `sql_mode` than the one that was used. */
function unquote(quoted: string): Token {
  const quote = quoted[0]!;
  return { kind: quote === "'" ? "string" : "name", text: quoted.slice(1, -1).replaceAll(quote + quote, quote) };
}

function outlineOf({ kind, text }: Token): string {
  return kind === "word" || kind === "symbol" ? text.toUpperCase() : OUTLINES[kind];
}

function textOf(tokens: readonly Token[]): string {
  const texts = tokens.map(({ kind, text, inner }) => {
    if (inner) return `(${textOf(inner)})`;
    return kind === "word" || kind === "symbol" ? text.toUpperCase() : JSON.stringify(text);
  });
  return texts.join(" ");
}
