import type { ReplayHazard } from "@mqb/core/plugin";
import { sqlSegments } from "./lexer.ts";
import type { Statement } from "./parse.ts";

/** A lowercase word, a symbol, a quoted text with its quotes, or the index of a `${…}` token. */
type Word = string | number;
type Words = readonly Word[];

/** How an `insert_query` absorbs a repeated row. */
export interface ConflictHandling {
  readonly table: string;
  /** The tokens of each inserted column whose value depends on nothing else, by lowercase name. */
  readonly columns: ReadonlyMap<string, readonly number[]>;
  /** The columns that can be NULL although their tokens have values. NULL never conflicts, so they cannot be a key. */
  readonly nullable: ReadonlySet<string>;
  /** The conflict target, or `undefined` if the statement relies on any unique key of the table. */
  readonly target: readonly string[] | undefined;
  /** The tokens that are written over an existing row. */
  readonly overwrites: readonly number[];
}

const WORD = /[\p{L}_][\p{L}\p{N}_$]*|\d+(?:\.\d+)?|::|\S/gu;
/** Functions and type names whose result depends only on their arguments. */
const PURE_FUNCTIONS: ReadonlySet<Word> = new Set(
  `abs cast char coalesce concat convert decimal decode encode from_unixtime greatest hex ifnull json json_extract jsonb
  least length lower ltrim md5 nullif numeric replace round rtrim sha2 substr substring to_date to_json to_jsonb
  to_timestamp trim unhex upper varchar`.split(/\s+/),
);
/** Applying these to a stored value and the same new value again changes nothing. */
const CONVERGENT_FUNCTIONS: ReadonlySet<Word> = new Set(["coalesce", "greatest", "ifnull", "least"]);
const NULLING_WORDS: ReadonlySet<Word> = new Set(["json_extract", "null", "nullif"]);
const QUERY_WORDS: ReadonlySet<Word> = new Set(
  `all and any array_agg as avg by count distinct exists from having in join json_agg json_build_object json_object
  jsonb_agg jsonb_build_object lateral max min not on or over row_to_json select sum using where`.split(/\s+/),
);
const WRITING_WORDS: ReadonlySet<Word> = new Set(["insert", "update", "delete", "merge", "into", ";"]);
const CONSTANTS: ReadonlySet<Word> = new Set(["null", "true", "false", "as"]);
const OPERATOR = /^(?:::|[-+*/%|(),<>=[\]]|\d.*)$/;
/** PostgreSQL reads these strings as the current time. A backslash may hide the end of a MySQL string. */
const UNSAFE_LITERAL = /^'\s*(?:now|today|tomorrow|yesterday)\b|\\/i;

const ADD_CLAUSE = "add ON CONFLICT (key) DO NOTHING or, for MySQL, ON DUPLICATE KEY UPDATE key = key";
const UNRECOGNIZED: ReplayHazard = {
  reason: "has an insert_query that is not known to be idempotent",
  remedy: `write INSERT INTO table (columns) VALUES (…) and ${ADD_CLAUSE}`,
};
const NO_CLAUSE: ReplayHazard = { reason: "inserts a repeated message again", remedy: `${ADD_CLAUSE} to insert_query` };
const NO_TARGET: ReplayHazard = {
  reason: "has an insert_query that does not name its key, so a repeated row may not conflict",
  remedy: "name the key, as in ON CONFLICT (id) DO NOTHING",
};

/** Recognizes the common forms of an idempotent insert. Every other statement yields the reason why it is not one. */
export function conflictHandling(statement: Statement): ConflictHandling | ReplayHazard {
  const words = new WordReader(wordsOf(statement));
  if (words.take("insert", "or") || words.take("replace")) return NO_TARGET;
  const ignores = words.take("insert", "ignore", "into");
  if (!ignores && !words.take("insert", "into")) return UNRECOGNIZED;
  const insert = readInsert(words, statement);
  if (!insert) return UNRECOGNIZED;
  const { table, inserted, alias } = insert;
  const pure = [...inserted].filter(([, value]) => isPure(value));
  const columns = new Map(pure.map(([name, value]) => [name, tokensIn(value)]));
  const nullable = new Set(pure.filter(([, value]) => mayBeNull(value)).map(([name]) => name));

  let target: string[] | undefined;
  if (words.take("on", "conflict")) {
    target = words.list()?.map(targetName);
    if (!target) return NO_TARGET;
    const hazard = keyHazard(target, columns, nullable);
    if (hazard) return hazard;
  }
  const updates = target ? words.take("do", "update", "set") : words.take("on", "duplicate", "key", "update");
  if (!updates && !(target ? words.take("do", "nothing") : ignores))
    return target || !words.isAtEnd() ? UNRECOGNIZED : NO_CLAUSE;

  const assignments = updates ? splitAtCommas(words.until("where", "returning", ";")) : [];
  const overwrites = overwrittenTokens(assignments, inserted, columns, alias);
  if ("reason" in overwrites) return overwrites;
  const condition = words.take("where") ? words.until("returning", ";") : [];
  if (!words.isAtEnd() || !callsOnlyPureFunctions(condition)) return UNRECOGNIZED;
  return { table, columns, nullable, target, overwrites: [...overwrites, ...tokensIn(condition)] };
}

/** Consumes `table (columns) VALUES (…)`. `alias` is the name by which a conflict clause refers to the new row. */
function readInsert(
  words: WordReader,
  statement: Statement,
): { table: string; inserted: ReadonlyMap<string, Words>; alias: string } | undefined {
  const start = words.at;
  words.until("(", "as");
  const table = wordsOf(statement, (text) => text)
    .slice(start, words.at)
    .join("");
  if (words.take("as")) words.until("(");
  const names = words.list()?.map(([name]) => nameOf(name));
  const values = words.take("values") ? words.list() : undefined;
  if (!names || values?.length !== names.length) return undefined;
  const alias = words.take("as") ? words.until("on").join("") : "excluded";
  return { table, inserted: new Map(names.map((name, i) => [name, values[i]!])), alias };
}

/** Returns why a repeated message may not conflict in these columns. */
function keyHazard(
  target: readonly string[],
  columns: ConflictHandling["columns"],
  nullable: ConflictHandling["nullable"],
): ReplayHazard | undefined {
  const remedy = "bind the key to a token, such as ${payload:id}";
  const generated = target.find((name) => !columns.has(name));
  if (generated !== undefined)
    return { reason: `has an insert_query whose key "${generated}" does not come from the message`, remedy };
  const optional = target.find((name) => nullable.has(name));
  if (optional === undefined) return undefined;
  return { reason: `has an insert_query whose key "${optional}" may be NULL, which never conflicts`, remedy };
}

/** Returns the tokens that the assignments write over an existing row, or why repeating them may change it. */
function overwrittenTokens(
  assignments: readonly Words[],
  inserted: ReadonlyMap<string, Words>,
  columns: ConflictHandling["columns"],
  alias: string,
): number[] | ReplayHazard {
  const overwrites: number[] = [];
  for (const [column, equals, ...value] of assignments) {
    const name = nameOf(column);
    if (equals === "=" && isColumn(value, name, alias)) continue;
    if (equals !== "=" || !columns.has(name) || !restoresInserted(name, value, inserted.get(name)!, alias)) {
      const reason = `has an insert_query that may change "${name}" when a message is repeated`;
      return { reason, remedy: "assign only values of the message, as in body = EXCLUDED.body or VALUES(body)" };
    }
    overwrites.push(...columns.get(name)!);
  }
  return overwrites;
}

/** Whether a statement is a query that calls no unknown function, which could write. */
export function isReadOnly(statement: Statement): boolean {
  const words = wordsOf(statement);
  if (words.at(-1) === ";") words.pop();
  if (words[0] !== "select" && words[0] !== "with") return false;
  return !words.some((word) => WRITING_WORDS.has(word)) && callsOnlyPureFunctions(words);
}

/** Equal tokens get the index of their first occurrence. */
function wordsOf({ pieces, tokens }: Statement, fold = (text: string) => text.toLowerCase()): Word[] {
  return pieces.flatMap((piece): Word[] => {
    if (typeof piece === "number") return [tokens.indexOf(tokens[piece]!)];
    return [...sqlSegments(piece)].flatMap(({ kind, start, end }) => {
      const text = piece.slice(start, end);
      return kind === "code" ? (fold(text).match(WORD) ?? []) : [text];
    });
  });
}

class WordReader {
  private readonly words: Words;
  at = 0;

  constructor(words: Words) {
    this.words = words;
  }

  /** Consumes the words if they come next. */
  take(...expected: Words): boolean {
    if (!expected.every((word, i) => this.words[this.at + i] === word)) return false;
    this.at += expected.length;
    return true;
  }

  /** Consumes the words before the first of `ends` that is not in parentheses. */
  until(...ends: Words): Words {
    const start = this.at;
    for (let depth = 0; this.at < this.words.length; this.at++) {
      const word = this.words[this.at]!;
      if (depth === 0 && ends.includes(word)) break;
      if (word === "(") depth++;
      if (word === ")") depth--;
    }
    return this.words.slice(start, this.at);
  }

  /** Consumes a list in parentheses. */
  list(): Words[] | undefined {
    if (!this.take("(")) return undefined;
    const items = splitAtCommas(this.until(")"));
    return this.take(")") ? items : undefined;
  }

  /** Whether nothing follows that could write. */
  isAtEnd(): boolean {
    if (this.take("returning") && !callsOnlyPureFunctions(this.until(";"))) return false;
    this.take(";");
    return this.at === this.words.length;
  }
}

function splitAtCommas(words: Words): Words[] {
  const reader = new WordReader(words);
  const items = [reader.until(",")];
  while (reader.take(",")) items.push(reader.until(","));
  return items;
}

function nameOf(word: Word | undefined): string {
  return String(word)
    .replace(/^["`]|["`]$/g, "")
    .toLowerCase();
}

/** A conflict target is a column or an expression. */
function targetName(words: Words): string {
  return words.length === 1 ? nameOf(words[0]) : words.join("");
}

function tokensIn(words: Words): number[] {
  return words.filter((word) => typeof word === "number");
}

/** Whether an expression consists of tokens, literals, casts and known functions. */
function isPure(words: Words): boolean {
  return words.every((word, i) => {
    if (typeof word === "number" || CONSTANTS.has(word) || OPERATOR.test(word)) return true;
    if (word.startsWith("'")) return !UNSAFE_LITERAL.test(word);
    if (words[i + 1] === "(") return PURE_FUNCTIONS.has(word);
    return words[i - 1] === "::" || words[i - 1] === "as";
  });
}

function mayBeNull(words: Words): boolean {
  return words.some((word) => NULLING_WORDS.has(word));
}

function callsOnlyPureFunctions(words: Words): boolean {
  return words.every((word, i) => {
    if (words[i + 1] !== "(" || typeof word === "number") return true;
    return OPERATOR.test(word) || PURE_FUNCTIONS.has(word) || QUERY_WORDS.has(word);
  });
}

/** Whether an expression is the stored value of a column, with or without its table. */
function isColumn(words: Words, name: string, alias: string): boolean {
  if (words.length === 3 && words[1] === "." && words[0] !== alias) return isColumn(words.slice(2), name, alias);
  return words.length === 1 && !String(words[0]).startsWith("'") && nameOf(words[0]) === name;
}

/** Whether an assignment stores the value that the insert would have stored, or converges to it. */
function restoresInserted(name: string, value: Words, inserted: Words, alias: string): boolean {
  const [first, second, third] = value;
  if (value.length === 3 && first === alias && second === "." && nameOf(third) === name) return true;
  if (value.length === 4 && first === "values" && second === "(" && nameOf(third) === name) return true;
  if (value.length === inserted.length && value.every((word, i) => word === inserted[i])) return true;
  const call = new WordReader(value.slice(1));
  const inputs = CONVERGENT_FUNCTIONS.has(first!) ? call.list() : undefined;
  if (!inputs || !call.isAtEnd()) return false;
  const converges = (input: Words) => isColumn(input, name, alias) || restoresInserted(name, input, inserted, alias);
  return inputs.every(converges);
}
