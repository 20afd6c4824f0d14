import { Decimal, doubleText, JsonNumber } from "@mqb/json";
import { evaluationError } from "../errors.ts";
import { createNumber, decimalOf, type ZenNumber } from "./decimal.ts";

const MAX_EXACT_LENGTH = 15;
const MAX_LENGTH = 400;

/**
 * Parses a JSON number from a payload or an expression, without rounding.
 * @throws A `permanent` error for more than 400 characters, or a very large or small value that no double represents.
 */
export function readNumberText(text: string): ZenNumber {
  if (text.length <= MAX_EXACT_LENGTH) return exactDouble(text);
  if (text.length > MAX_LENGTH) throw evaluationError(`a number has more than ${MAX_LENGTH} characters`);
  const decimal = decimalOf(text);
  if (!decimal) return exactDouble(text);
  const number = createNumber(decimal.coefficient, decimal.scale);
  if (typeof number === "number" && isSame(number, decimal)) return number;
  return new Decimal(decimal.coefficient, decimal.scale, text);
}

function exactDouble(text: string): number {
  const number = Number(text);
  if (!Number.isFinite(number)) throw evaluationError("a number is too large");
  // Up to 15 digits survive in a double, unless it is subnormal.
  if (text.length <= MAX_EXACT_LENGTH && Math.abs(number) > 1e-300) return number;
  const exact =
    number === 0
      ? !/^[^eE]*[1-9]/.test(text)
      : JsonNumber.of(number).equals(new JsonNumber(text.replace(/^(-?)0+(?=\d)/, "$1")));
  if (!exact) throw evaluationError("a number is too large or too small to keep its digits");
  return number + 0;
}

/**
 * Parses a string like `number()` in mq-bridge, ignoring surrounding whitespace. Returns undefined if it is invalid.
 */
export function numberFromText(text: string): ZenNumber | undefined {
  if (isPlain(text)) return Number(text) + 0;
  const trimmed = text.trim();
  if (trimmed.length > MAX_LENGTH || !/^[+-]?(?:\d[\d_]*\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/.test(trimmed))
    return undefined;
  const plain = trimmed
    .replace(/^\+/, "")
    .replaceAll("_", "")
    .replace(/\.(?!\d)/, "")
    .replace(/^(-?)\./, "$10.");
  return readNumberText(plain);
}

/** Whether the string is a short decimal, with an optional sign and point, that a double represents exactly. */
function isPlain(text: string): boolean {
  if (text.length === 0 || text.length > MAX_EXACT_LENGTH) return false;
  let points = 0;
  const first = text.charCodeAt(0) === 45 ? 1 : 0;
  for (let at = first; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === 46 && at > first && at < text.length - 1) points++;
    else if (code < 48 || code > 57) return false;
  }
  return points <= 1 && text.length > first;
}

/** Formats a number for `string(x)` and templates, without an exponent. */
export function numberText(value: ZenNumber): string {
  const text = String(value);
  return text.includes("e") ? String(decimalOf(text) ?? text) : text;
}

/**
 * Formats a number as JSON. An exact value keeps all digits. An approximate one, such as 1 / 3, is the
 * nearest double, as in mq-bridge, unless that would lose digits before the point.
 */
export function jsonNumberText(value: ZenNumber): string {
  if (typeof value === "number") return String(value);
  if (value.text !== undefined) return value.text;
  if (value.scale === 0) {
    const double = Number(value.coefficient);
    return BigInt(double) === value.coefficient && Math.abs(double) >= 1e21
      ? String(double)
      : String(value.coefficient);
  }
  const text = numberText(value);
  const double = Number(text);
  if (value.approximate ? Math.abs(double) >= 1e15 : !isSame(double, value)) return text;
  // Show that the value has a fraction, even if the double cannot represent it.
  return Number.isInteger(double) ? doubleText(double) : String(double);
}

/** Formats a number as JSON with all of its digits. */
export function exactNumberText(value: ZenNumber): string {
  return typeof value === "number" ? String(value) : (value.text ?? numberText(value));
}

function isSame(number: number, decimal: Decimal): boolean {
  return decimalOf(String(number))?.compare(decimal) === 0;
}
