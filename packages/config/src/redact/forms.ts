/**
 * Finds a secret in the forms in which clients send it and servers quote it: escaped, or in Base64.
 * @module
 */

import type { Range } from "./user-info.ts";

const MASK = "***";
/** Limits the size of a pattern. A longer secret is matched in pieces. */
const MAX_PATTERN_LENGTH = 256;
/** The Base64 form of a shorter secret would occur in other data by chance. */
export const MIN_BASE64_SECRET_LENGTH = 6;
const BASE64_CHARACTER = /[\w+/-]/;

const CONTROL_ESCAPES: Readonly<Record<string, string>> = { "\n": "n", "\r": "r", "\t": "t", "\b": "b", "\f": "f" };
const ENTITIES: Readonly<Record<string, string>> = { "&": "amp", "<": "lt", ">": "gt", '"': "quot", "'": "apos" };

/**
 * Returns a function that masks a secret whose characters are percent- or form-encoded, or escaped as in JSON, SQL or HTML.
 * Encoders disagree about which characters need that, so each one may be in any form.
 */
export function escapedMasker(secret: string): (text: string) => string {
  const pieces = piecesOf(secret).map((text) => {
    // No encoder changes letters and digits, so searching for them first saves most of the work.
    const word = text.split(/[^a-z\d]+/i).reduce((longest, next) => (next.length > longest.length ? next : longest));
    return { text, word, pattern: undefined as RegExp | undefined };
  });

  return (text) => {
    let masked = pieces.length > 1 ? text.replaceAll(secret, MASK) : text;
    for (const piece of pieces) {
      if (!masked.includes(piece.word)) continue;
      piece.pattern ??= patternOf(piece.text);
      masked = masked.replace(piece.pattern, MASK);
    }
    return masked;
  };
}

/** The ranges of a text that `escapedMasker` masks. */
export function findEscaped(text: string, secret: string): Range[] {
  const pieces = piecesOf(secret);
  const at = text.indexOf(secret);
  const whole = pieces.length > 1 && at >= 0 ? [{ from: at, to: at + secret.length }] : [];
  const matches = pieces.flatMap((piece) => [...text.matchAll(patternOf(piece))]);
  return [...whole, ...matches.map(({ 0: match, index }) => ({ from: index, to: index + match.length }))];
}

function piecesOf(secret: string): string[] {
  const characters = [...secret];
  const count = Math.ceil(characters.length / MAX_PATTERN_LENGTH);
  const size = Math.ceil(characters.length / count);
  return Array.from({ length: count }, (_, index) => characters.slice(index * size, (index + 1) * size).join(""));
}

/** A text can match in only one way, or matching could take exponential time. That is why runs are matched together. */
function patternOf(secret: string): RegExp {
  const source = secret.replace(/\\+|'+|[^a-zA-Z\d]/gu, (run, at: number) => {
    // The backslashes of the secret also match those that escape the next character.
    if (run.startsWith("\\"))
      return String.raw`(?:\\{${run.length},${run.length * 8 + 7}}|(?:%(?:25)*5[cC]){${run.length},})`;

    const followsBackslash = secret[at - 1] === "\\";
    if (!run.startsWith("'")) return formsOf(run, followsBackslash);
    // SQL doubles a quote.
    const isInside = at > 0 && at + run.length < secret.length;
    const most = isInside ? run.length * 2 : run.length;
    return `${formsOf("'", followsBackslash)}${formsOf("'", false)}{${run.length - 1},${most - 1}}`;
  });
  return new RegExp(source, "g");
}

function formsOf(written: string, followsBackslash: boolean): string {
  const backslash = followsBackslash ? "" : String.raw`\\{1,7}`;
  const hex = (code: number, digits: number): string =>
    code
      .toString(16)
      .padStart(digits, "0")
      .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  const units = written.split("").map((unit) => unit.charCodeAt(0));
  const bytes = [...Buffer.from(written)];
  const code = written.codePointAt(0)!;
  const literal = units.map((unit) => `\\u${unit.toString(16).padStart(4, "0")}`).join("");

  const forms = [
    bytes.map((byte) => `%(?:25)*${hex(byte, 2)}`).join(""),
    backslash + units.map((unit) => `u${hex(unit, 4)}`).join(String.raw`\\{1,7}`),
    backslash + bytes.map((byte) => `x${hex(byte, 2)}`).join(String.raw`\\{1,7}`),
    `&#(?:0*${code}|x0*${hex(code, 1)});`,
  ];
  if (written in ENTITIES) forms.push(`&${ENTITIES[written]};`);
  if (written in CONTROL_ESCAPES) forms.push(backslash + CONTROL_ESCAPES[written]);
  if (written === " ") forms.push(String.raw`\+`, "%2[bB]");
  if (/["'/]/.test(written) && !followsBackslash) forms.push(backslash + literal);
  return `(?:${[...forms, literal].join("|")})`;
}

/**
 * The Base64 characters that depend only on a secret, in both alphabets. They differ with its offset in the encoded text,
 * as after the user name of Basic authentication.
 */
export function base64Forms(secret: string): string[] {
  const bytes = Buffer.from(secret);
  if (bytes.length < MIN_BASE64_SECRET_LENGTH) return [];

  const forms = [0, 1, 2].flatMap((offset) => {
    const encoded = Buffer.concat([Buffer.alloc(offset), bytes]).toString("base64");
    const form = encoded.slice(Math.ceil((offset * 4) / 3), Math.floor(((offset + bytes.length) * 4) / 3));
    return [form, form.replaceAll("+", "-").replaceAll("/", "_"), encodeURIComponent(form)];
  });
  return [...new Set(forms)];
}

/** Masks the whole Base64 text around each occurrence of a form, because its neighbors hold bits of the secret too. */
export function maskBase64(text: string, form: string): string {
  let masked = "";
  let from = 0;
  for (let at = text.indexOf(form); at >= 0; at = text.indexOf(form, from)) {
    let start = at;
    let end = at + form.length;
    while (start > from && BASE64_CHARACTER.test(text.charAt(start - 1))) start--;
    while (BASE64_CHARACTER.test(text.charAt(end))) end++;
    while (text[end] === "=") end++;
    masked += text.slice(from, start) + MASK;
    from = end;
  }
  return masked + text.slice(from);
}
