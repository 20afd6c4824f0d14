import { templateErrors } from "./errors.ts";

/** Where the value of a token comes from. */
export type TokenSource =
  | { readonly from: "payload"; readonly path: readonly string[] }
  | { readonly from: "metadata"; readonly key: string }
  | { readonly from: "id" | "body" | "uuid" | "now" | "timestamp" | "counter" }
  | { readonly from: "random"; readonly min: number; readonly max: number };

export interface Token {
  readonly source: TokenSource;
  readonly filter: "raw" | "base64" | undefined;
}

/** Literal text or a token. */
export type Segment = string | Token;

type Env = Readonly<Record<string, string | undefined>>;

const NAMESPACES = ["payload", "metadata", "message", "gen", "env"];
const GENERATORS = ["uuid", "now", "timestamp", "counter"] as const;

/**
 * Splits a template into segments and substitutes environment variables.
 *
 * @throws A `config` error that names the invalid token.
 */
export function parseTemplate(text: string, env: Env): Segment[] {
  const segments: Segment[] = [];
  let literal = "";
  for (let at = 0; at < text.length; ) {
    if (text.startsWith("$${", at)) {
      literal += "${";
      at += 3;
      continue;
    }
    if (!text.startsWith("${", at)) {
      literal += text[at++];
      continue;
    }
    const close = text.indexOf("}", at);
    if (close < 0) {
      const rest = text.slice(at);
      if (namespaceOf(rest.slice(2)))
        throw templateErrors.INVALID_TOKEN({ token: rest, reason: "the closing } is missing" });
      literal += rest;
      break;
    }
    const written = text.slice(at, close + 1);
    const token = parseToken(written, env);
    if (typeof token === "string") literal += token;
    else {
      if (literal !== "") segments.push(literal);
      literal = "";
      segments.push(token);
    }
    at = close + 1;
  }
  if (literal !== "") segments.push(literal);
  return segments;
}

/** Returns a string for an environment variable (its value) and for an unknown namespace (the token, unchanged). */
function parseToken(written: string, env: Env): Token | string {
  const inner = written.slice(2, -1);
  const namespace = namespaceOf(inner);
  if (!namespace) return written;
  const bar = inner.indexOf("|");
  const spec = bar < 0 ? inner : inner.slice(0, bar);
  const filter = bar < 0 ? undefined : inner.slice(bar + 1).trim();
  const selector = spec.slice(spec.indexOf(":") + 1).trim();
  const invalid = (reason: string) => templateErrors.INVALID_TOKEN({ token: written, reason });
  if (filter !== undefined && filter !== "raw" && filter !== "base64") {
    throw invalid(`unknown filter "${filter}"; available: raw, base64`);
  }
  switch (namespace) {
    case "payload":
      return { source: { from: "payload", path: selector.split(".").filter((step) => step !== "") }, filter };
    case "metadata":
      return { source: { from: "metadata", key: selector }, filter };
    case "message":
      if (selector === "id") return { source: { from: "id" }, filter };
      if (selector === "payload") return { source: { from: "body" }, filter };
      throw invalid(`there is no "${selector}"; message has id, payload`);
    case "env": {
      const value = env[selector];
      if (value === undefined) throw invalid(`the environment variable ${selector} is not set`);
      return filter === "base64" ? Buffer.from(value).toString("base64") : value;
    }
    default:
      return { source: parseGenerator(selector, invalid), filter };
  }
}

function parseGenerator(selector: string, invalid: (reason: string) => Error): TokenSource {
  const simple = GENERATORS.find((name) => name === selector);
  if (simple) return { from: simple };
  const random = /^random\s*\(\s*(-?\d+)\s*,\s*(-?\d+)\s*\)$/.exec(selector);
  if (!random) {
    throw invalid(`there is no "${selector}"; gen has ${GENERATORS.join(", ")}, random(min,max)`);
  }
  const [min, max] = [Number(random[1]), Number(random[2])];
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || !Number.isSafeInteger(max - min)) {
    throw invalid("the bounds of random exceed the safe integer range");
  }
  if (max < min) throw invalid(`the upper bound ${max} is below the lower bound ${min}`);
  return { from: "random", min, max };
}

function namespaceOf(inner: string): string | undefined {
  const name = /^\s*([a-z]+)\s*:/.exec(inner)?.[1];
  return name !== undefined && NAMESPACES.includes(name) ? name : undefined;
}
