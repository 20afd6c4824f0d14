/** The oracle: decides whether two values that the vendors' clients have read mean the same. It uses no converter of mqb. */
import { isUtf8 } from "node:buffer";
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, parseJson } from "@mqb/json";

/**
 * A `uuid` is any identifier that is both hex digits and bytes. `text` is a text column, which may spell any value, and `string` is a string in a document. `char` is padded with
 * spaces. `bytes` has hex digits, and `bits` binary digits. A `timestamp` is also a date, and in UTC without an offset.
 */
export type ScalarKind =
  | "boolean"
  | "number"
  | "float32"
  | "float64"
  | "text"
  | "string"
  | "char"
  | "bytes"
  | "bits"
  | "timestamp"
  | "time"
  | "uuid";

interface Scalar {
  readonly kind: ScalarKind;
  readonly text: string;
}

export type Value =
  | null
  | Scalar
  | { readonly kind: "array"; readonly items: readonly Value[] }
  | { readonly kind: "object"; readonly fields: ReadonlyMap<string, Value> }
  | { readonly kind: "json"; readonly root: Value };

export type Kind = NonNullable<Value>["kind"];
type Present = NonNullable<Value>;

const NUMBER = /^\s*([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?\s*$/i;
const TIMESTAMP =
  /^([+-]?\d{4,})-?(\d\d)-?(\d\d)(?:[T ](\d\d):(\d\d):(\d\d)(?:\.(\d+))?)?(?:Z|([+-]\d\d)(?::(\d\d))?)?( BC)?$/;
const BOOLEANS: Readonly<Record<string, string>> = { true: "1", t: "1", 1: "1", false: "0", f: "0", 0: "0" };

/** Reads the spelling of a value. Text that is not JSON stays text. */
export function parse(kind: ScalarKind | "json", text: string | null): Value {
  if (text === null) return null;
  if (kind !== "json") return { kind, text };
  try {
    return { kind, root: fromJson(parseJson(Buffer.from(text))) };
  } catch {
    return { kind: "text", text };
  }
}

function fromJson(value: JsonValue): Value {
  if (value === null) return null;
  if (value instanceof JsonNumber) return { kind: "number", text: value.text };
  if (isJsonArray(value)) return { kind: "array", items: value.map(fromJson) };
  if (isJsonObject(value))
    return { kind: "object", fields: new Map(Array.from(value, ([name, field]) => [name, fromJson(field)])) };
  return { kind: typeof value === "string" ? "string" : "boolean", text: String(value) };
}

export function show(value: Value): string {
  if (value === null) return "NULL";
  if (value.kind === "json") return `json ${show(value.root)}`;
  if (value.kind === "array") return `[${value.items.map(show).join(", ")}]`;
  if (value.kind !== "object") return `${value.kind} ${JSON.stringify(value.text)}`;
  return `{${Array.from(value.fields, ([name, field]) => `${name}: ${show(field)}`).join(", ")}}`;
}

/** Whether `stored` is the value `source`, in the same or in another type. */
export function isSame(source: Value, stored: Value): boolean {
  if (source === null || stored === null) return source === stored;
  if (stored.kind === "bytes" && source.kind !== "bytes") return isSameAsBytes(source, stored.text);
  if (source.kind === "json") {
    const document = stored.kind === "text" || stored.kind === "char" ? parse("json", stored.text) : stored;
    if (document?.kind === "json") return isSameJson(source.root, document.root);
    if (stored.kind === "string" && isSameJsonText(stored.text, source.root)) return true;
    return document?.kind !== "text" && isSame(source.root, stored);
  }
  if (stored.kind === "json")
    return isSame(source, stored.root) || (isText(source) && isSameJsonText(source.text, stored.root));
  if (source.kind === "array" || source.kind === "object") return isSameStructure(source, stored);
  if (stored.kind === "array" || stored.kind === "object")
    return isText(source) && (isSameJsonText(source.text, stored) || source.text === arrayLiteral(stored));
  return isSameScalar(source, stored);
}

function isSameJsonText(text: string, root: Value): boolean {
  const document = parse("json", text);
  return document?.kind === "json" && isSameJson(document.root, root);
}

/** Within JSON, a number is not the string that spells it. */
function isSameJson(source: Value, stored: Value): boolean {
  if (source?.kind === "array" || source?.kind === "object") return isSameStructure(source, stored, isSameJson);
  return source?.kind === stored?.kind && isSame(source, stored);
}

function isSameStructure(source: Present, stored: Value, same = isSameElement): boolean {
  if (stored !== null && isText(stored) && same === isSameElement) {
    const document = parse("json", stored.text);
    return document?.kind === "json" && isSameStructure(source, document.root);
  }
  if (source.kind === "array" && stored?.kind === "array")
    return source.items.length === stored.items.length && source.items.every((item, i) => same(item, stored.items[i]!));
  if (source.kind !== "object" || stored?.kind !== "object" || source.fields.size !== stored.fields.size) return false;
  return [...source.fields].every(([name, field]) => stored.fields.has(name) && same(field, stored.fields.get(name)!));
}

/** JSON has no binary type, so the bytes in an array that is stored as JSON are hex digits. */
function isSameElement(source: Value, stored: Value): boolean {
  if (source?.kind === "bytes" && stored?.kind === "string") return stored.text.replace(/^\\x/, "") === source.text;
  return isSame(source, stored);
}

function arrayLiteral(value: Value): string {
  if (value?.kind === "array") return `{${value.items.map(arrayLiteral).join(",")}}`;
  if (value?.kind === "bytes") return Buffer.from(value.text, "hex").toString();
  return value !== null && "text" in value ? value.text : "NULL";
}

function isSameAsBytes(source: Present, hex: string): boolean {
  if (source.kind === "uuid" && hex === source.text.replaceAll("-", "")) return true;
  if (source.kind === "bits" || source.kind === "boolean")
    if (meaningsOf(source).includes(meaningsOf({ kind: "bytes", text: hex })[1]!)) return true;
  const bytes = Buffer.from(hex, "hex");
  return isUtf8(bytes) && isSame(source, { kind: "text", text: bytes.toString() });
}

function isText(value: Present): value is Scalar & { kind: "text" | "string" | "char" } {
  return value.kind === "text" || value.kind === "string" || value.kind === "char";
}

function isSameScalar(source: Scalar, stored: Scalar): boolean {
  const unpadded = ({ kind, text }: Scalar): string => (kind === "char" ? text.replace(/ +$/, "") : text);
  if (isText(source) && isText(stored))
    return unpadded(source) === unpadded(source.kind === "char" ? { ...stored, kind: "char" } : stored);
  if (source.kind === "bytes") {
    if (isText(stored)) return Buffer.from(unpadded(stored)).toString("hex") === source.text;
    if (stored.kind === "bits") return meaningsOf(stored).includes(meaningsOf(source)[1]!);
    return (stored.kind === "bytes" || stored.kind === "uuid") && stored.text.replaceAll("-", "") === source.text;
  }
  if (source.kind === "bits" && isText(stored)) {
    const spellings = [
      { kind: "boolean", text: stored.text },
      { kind: "number", text: String(BigInt(`0x0${Buffer.from(stored.text).toString("hex")}`)) },
    ] as const;
    if (spellings.some((one) => meaningsOf(one).includes(meaningsOf(source)[0]!))) return true;
  }
  if (isText(source) && stored.kind === "bits" && !NUMBER.test(source.text))
    return BigInt(`0x0${Buffer.from(source.text, "latin1").toString("hex")}`) === BigInt(`0b0${stored.text}`);
  const read = (value: Scalar, other: Scalar): string[] => {
    if (!isText(value)) return meaningsOf(value);
    const text = unpadded(value);
    // Digits are a number. For a bit string they may also be its bits.
    const asNumber = NUMBER.test(text) && other.kind !== "uuid" ? meaningsOf({ kind: "number", text }) : [];
    return other.kind.startsWith("float") && asNumber.length > 0
      ? asNumber
      : [...asNumber, ...meaningsOf({ kind: other.kind, text })];
  };
  const meanings = read(stored, source);
  return read(source, stored).some((meaning) => meanings.includes(meaning));
}

/** The canonical forms of a value. A float stands for its exact value and for its shortest spelling. */
function meaningsOf({ kind, text }: Scalar): string[] {
  switch (kind) {
    case "boolean":
      return text in BOOLEANS ? [canonicalNumber(BOOLEANS[text]!)] : [];
    case "bits":
      return /^[01]+$/.test(text) ? [canonicalNumber(String(BigInt(`0b${text}`)))] : [`bits ${text}`];
    case "bytes":
      return [`bytes ${text}`, text === "" ? "bits " : canonicalNumber(String(BigInt(`0x${text}`)))];
    case "number":
      return [canonicalNumber(text), ...(/^\d{8}$/.test(text) ? [canonicalTimestamp(text)] : [])];
    case "float32":
    case "float64":
      return floatSpellings(text, kind === "float32" ? Math.fround : Number).map(canonicalNumber);
    case "timestamp":
      return [canonicalTimestamp(text)];
    case "time":
      return [
        `time ${text
          .replace(/(?:Z|\+00(?::00)?)$/, "")
          .replace(/([+-]\d\d):00$/, "$1")
          .replace(/(\.\d*[1-9])0*$|\.0+$/, "$1")}`,
      ];
    default:
      return [`${kind} ${text.toLowerCase()}`];
  }
}

function floatSpellings(text: string, round: (value: number) => number): string[] {
  if (!NUMBER.test(text)) return [text];
  const value = round(Number(text));
  let digits = 1;
  while (digits < 17 && round(Number(value.toPrecision(digits))) !== value) digits++;
  return [String(value), value.toPrecision(digits), ...(Number.isInteger(value) ? [String(BigInt(value))] : [])];
}

function canonicalNumber(text: string): string {
  const [found, sign, whole = "", fraction = "", exponent = "0"] = NUMBER.exec(text) ?? [];
  if (found === undefined) return text.toLowerCase().replace(/^(-?)inf$/, "$1infinity");
  const digits = (whole + fraction).replace(/0+$/, "");
  const significant = digits.replace(/^0+/, "");
  if (significant === "") return "0";
  return `${sign === "-" ? "-" : ""}${significant}e${whole.length - digits.length + Number(exponent)}`;
}

/** Returns the minute in UTC, a space and the seconds. A value such as `infinity` stays as it is. */
export function canonicalTimestamp(text: string): string {
  const match = TIMESTAMP.exec(text);
  if (!match) return text.toLowerCase();
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = match.slice(1, 7).map((n) => Number(n ?? 0));
  const [fraction = "", offsetHours = "+00", offsetMinutes = "0", era] = match.slice(7);
  const rest = `${second}.${fraction.replace(/0+$/, "")}`;
  if (month === 0 || day === 0) return `invalid ${[year, month, day, hour, minute, rest].join()}`;
  const date = new Date(0);
  date.setUTCFullYear(era ? 1 - year : year, month - 1, day);
  date.setUTCHours(hour - Number(offsetHours), minute - Number(offsetHours[0] + offsetMinutes));
  return `${date.toISOString()} ${rest}`;
}
