import { skipSpace, skipString, skipValue } from "./scan.ts";

const PIECE_LENGTH = 64 * 1024;

/** Removes the whitespace between tokens. `bytes` must be valid JSON. */
export function compactJson(bytes: Buffer): Buffer {
  const out = Buffer.allocUnsafe(bytes.length);
  let to = 0;
  for (let at = skipSpace(bytes, 0, bytes.length); at < bytes.length; at = skipSpace(bytes, at, bytes.length)) {
    const end = bytes[at] === 34 ? skipString(bytes, at, bytes.length) : at + 1;
    to += bytes.copy(out, to, at, end);
    at = end;
  }
  return out.subarray(0, to);
}

/**
 * Normalizes JSON as mq-bridge does: no whitespace, minimal escapes, and the shortest exact form of each number
 * (`12.50` -> `12.5`, `1E2` -> `100.0`). Returns undefined if a string contains a lone surrogate.
 */
export function rewriteJson(bytes: Buffer): Buffer | undefined {
  const pieces: Buffer[] = [];
  let text = "";
  for (let at = skipSpace(bytes, 0, bytes.length); at < bytes.length; at = skipSpace(bytes, at, bytes.length)) {
    // Move the text off the heap, where each appended token takes 32 bytes.
    if (text.length > PIECE_LENGTH) {
      pieces.push(Buffer.from(text));
      text = "";
    }

    const byte = bytes[at]!;
    if (byte === 34) {
      const end = skipString(bytes, at, bytes.length);
      const parsed = parseString(bytes.toString("utf8", at, end));
      if (parsed === undefined) return undefined;
      text += JSON.stringify(parsed);
      at = end;
    } else if (byte === 45 || (byte >= 48 && byte <= 57)) {
      const end = skipValue(bytes, at, bytes.length);
      text += rewriteNumber(bytes.toString("latin1", at, end));
      at = end;
    } else {
      text += String.fromCharCode(byte);
      at++;
    }
  }
  return Buffer.concat([...pieces, Buffer.from(text)]);
}

/** Parses a quoted JSON string. Returns undefined if it contains a lone surrogate. */
export function parseString(json: string): string | undefined {
  const text = JSON.parse(json) as string;
  return hasLoneSurrogate(text) ? undefined : text;
}

export function hasLoneSurrogate(text: string): boolean {
  return !text.isWellFormed();
}

function rewriteNumber(written: string): string {
  if (/^-?\d+$/.test(written)) return written;
  const value = Number(written);
  const shortest = floatText(value);
  return Number.isFinite(value) && sameDecimal(written, shortest) ? shortest : written;
}

/** A double as Rust prints it: at least one decimal, an exponent from 1e16 up and below 1e-5. */
function floatText(value: number): string {
  if (Object.is(value, -0)) return "-0.0";
  const [digits = "", exponent = ""] = value.toExponential().split("e");
  const power = Number(exponent);
  if (value !== 0 && (power >= 16 || power < -5)) return `${digits}e${power}`;
  // toString uses exponents only outside 1e-7 .. 1e21, which includes this range.
  const text = String(value);
  return text.includes(".") ? text : `${text}.0`;
}

/** Whether two decimal strings denote exactly the same number. */
function sameDecimal(a: string, b: string): boolean {
  const left = normalDecimal(a);
  const right = normalDecimal(b);
  return left.sign === right.sign && left.digits === right.digits && left.exponent === right.exponent;
}

function normalDecimal(text: string): { sign: string; digits: string; exponent: number } {
  const [, sign = "", integer = "", fraction = "", exponent = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(
    text,
  )!;
  const all = (integer + fraction).replace(/^0+/, "");
  // Without the lookbehind, each zero of a long run would start a match of its own.
  const digits = all.replace(/(?<!0)0+$/, "");
  if (digits === "") return { sign, digits: "", exponent: 0 };
  return { sign, digits, exponent: Number(exponent) - fraction.length + (all.length - digits.length) };
}
