import { parseTemplate, type TokenSource } from "@mqb/sdk/unstable";
import type { StatementPieces } from "../contract/statements.ts";
import { invalidConfig } from "../errors.ts";
import { sqlSegments } from "./lexer.ts";

/** The source of a token's value. */
export type ValueSource = Extract<TokenSource, { readonly from: "payload" | "metadata" }>;

/** A parsed statement. Tokens are bound as values and never spliced into its text. */
export interface Statement {
  readonly pieces: StatementPieces;
  /** One per token, in order. */
  readonly sources: readonly ValueSource[];
  /** As written, for messages. */
  readonly tokens: readonly string[];
  /**
   * The statement with a placeholder word for each token and with literals and comments blanked, for pattern matching.
   */
  readonly outline: string;
}

const TOKEN = "\u0001";

/**
 * Parses a statement with `${…}` tokens.
 * @throws A `config` error that names the invalid token.
 */
export function parseStatement(sql: string, field: string): Statement {
  const pieces: (string | number)[] = [];
  const sources: ValueSource[] = [];
  const tokens: string[] = [];
  let text = "";
  let outline = "";
  const code = (part: string): void => {
    for (let at = 0; at < part.length; ) {
      const next = part.indexOf("${", at);
      if (next < 0) {
        text += part.slice(at);
        outline += part.slice(at);
        return;
      }
      if (part[next - 1] === "$") {
        text += `${part.slice(at, next - 1)}\${`;
        outline += `${part.slice(at, next - 1)}  `;
        at = next + 2;
        continue;
      }
      text += part.slice(at, next);
      outline += part.slice(at, next) + TOKEN;
      const close = part.indexOf("}", next);
      const written = close < 0 ? part.slice(next) : part.slice(next, close + 1);
      if (text !== "") pieces.push(text);
      text = "";
      pieces.push(sources.length);
      sources.push(sourceOf(written, close < 0, field));
      tokens.push(written);
      at = next + written.length;
    }
  };
  for (const { kind, start, end } of sqlSegments(sql)) {
    const part = sql.slice(start, end);
    if (kind === "code") {
      code(part);
      continue;
    }
    const inside = kind === "quoted" ? /(?<!\$)\$\{\s*(?:payload|metadata|message|gen)\s*:[^}]*\}?/.exec(part) : null;
    if (inside) {
      const reason = "a value cannot be bound inside quotes; remove them";
      throw invalidToken(field, inside[0], reason);
    }
    text += kind === "comment" ? " " : part.replaceAll("$${", "${");
    outline += kind === "comment" ? " " : "''";
  }
  if (text !== "") pieces.push(text);
  return { pieces, sources, tokens, outline };
}

function invalidToken(field: string, token: string, reason: string): Error {
  const hint = "tokens are ${payload:field} and ${metadata:key}; $${ writes ${ itself";
  return invalidConfig(`${field} contains ${token}: ${reason}`, { hint });
}

function sourceOf(token: string, isOpen: boolean, field: string): ValueSource {
  const invalid = (reason: string): Error => invalidToken(field, token, reason);
  if (isOpen) throw invalid("the closing } is missing");
  const [segment] = parseTemplate(token, {});
  if (segment === undefined || typeof segment === "string") throw invalid("it is not a valid token");
  const { source, filter } = segment;
  if (source.from !== "payload" && source.from !== "metadata")
    throw invalid("only payload: and metadata: are supported");
  if (filter !== undefined) throw invalid("filters are not supported");
  if (source.from === "payload" && source.path.length === 0) throw invalid("it names no field");
  if (source.from === "metadata" && source.key === "") throw invalid("it names no key");
  return source;
}

/** Returns a statement with a question mark for each value. */
export function withPlaceholders(pieces: StatementPieces): string {
  return pieces.map((piece) => (typeof piece === "number" ? "?" : piece)).join("");
}
