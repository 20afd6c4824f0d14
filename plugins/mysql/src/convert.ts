import { FieldKind, JsonNumber, numberText } from "@mqb/json";
import { type Bound, type ColumnInfo, type Encoder, readText, rejected, sqlErrors } from "@mqb/sql/unstable";
import { hexLiteral, textLiteral } from "./literal.ts";

const INTEGER = /^(?:tinyint|smallint|mediumint|int|bigint)$/;
const BYTES = /^(?:binary|varbinary|tinyblob|blob|mediumblob|longblob|vector)$/;
const GEOMETRY =
  /^(?:geometry|point|linestring|polygon|multipoint|multilinestring|multipolygon|geometrycollection|geomcollection)$/;

/** The category of a column type, which selects its encoder. */
export type Kind = "integer" | "real" | "bit" | "bytes" | "geometry" | "json" | "label" | "year" | "other";

export function kindOf({ base, type }: ColumnInfo): Kind {
  const name = base ?? type;
  if (INTEGER.test(name)) return "integer";
  if (BYTES.test(name)) return "bytes";
  if (GEOMETRY.test(name)) return "geometry";
  switch (name) {
    case "float":
    case "double":
      return "real";
    case "bit":
    case "json":
    case "year":
      return name;
    case "enum":
    case "set":
      return "label";
    default:
      return "other";
  }
}

/** The maximum precision of a DECIMAL. */
const MAX_DIGITS = 65;

/** Encodes a record field as a literal for its column. */
export function columnEncoder(column: ColumnInfo): Encoder {
  const kind = kindOf(column);
  const { name } = column;
  if (column.base === "vector") return vectorEncoder(name);
  return (field, bytes, start, end) => {
    switch (field) {
      case FieldKind.string:
        return stringLiteral(readText(bytes, start, end), kind, name);
      case FieldKind.number:
        if (column.base === "float") return floatLiteral(numberText(bytes, start, end));
        return numberLiteral(numberText(bytes, start, end), kind, name);
      case FieldKind.true:
      case FieldKind.false:
        if (kind === "json") return field === FieldKind.true ? "'true'" : "'false'";
        return field === FieldKind.true ? "1" : "0";
      default:
        return textLiteral(bytes.toString("utf8", start, end));
    }
  };
}

/** Accepts an array of numbers, its JSON text (as pgvector emits it), or the hex that MySQL sources emit. */
function vectorEncoder(column: string): Encoder {
  return (field, bytes, start, end) => {
    const text = field === FieldKind.string ? readText(bytes, start, end) : bytes.toString("utf8", start, end);
    if (field === FieldKind.string && /^(?:[0-9a-f]{8})+$/.test(text)) return hexLiteral(text);
    const numbers = /^\[(.*)\]$/s
      .exec(text)?.[1]
      ?.split(",")
      .map((item) => Math.fround(Number(numberIn(item))));
    if (!numbers?.every(Number.isFinite))
      throw rejected(`the value for the vector column ${column} is not an array of 32-bit floating-point numbers`);
    const vector = Buffer.alloc(4 * numbers.length);
    for (const [i, number] of numbers.entries()) vector.writeFloatLE(number, 4 * i);
    return hexLiteral(vector.toString("hex"));
  };
}

/** A token of a statement. An object or array is bound as JSON text. */
export const tokenEncoder: Encoder = (field, bytes, start, end) => {
  switch (field) {
    case FieldKind.string:
      return textLiteral(readText(bytes, start, end));
    case FieldKind.number: {
      const text = numberText(bytes, start, end);
      // Plain digits are exact, and an exponent makes the number a double. A longer number is passed as a string.
      return text.length <= MAX_DIGITS ? text : textLiteral(text);
    }
    case FieldKind.true:
      return "TRUE";
    case FieldKind.false:
      return "FALSE";
    default:
      return textLiteral(bytes.toString("utf8", start, end));
  }
};

function stringLiteral(text: string, kind: Kind, column: string): Bound {
  switch (kind) {
    case "bytes":
    case "geometry":
      // Decodes the hex that sources emit. Any other string is stored as its UTF-8 bytes.
      return /^(?:[0-9a-f]{2})*$/.test(text) ? hexLiteral(text) : hexLiteral(Buffer.from(text).toString("hex"));
    case "bit":
      // Sources emit one character per byte.
      return /^[\u0000-\u00ff]*$/.test(text)
        ? hexLiteral(Buffer.from(text, "latin1").toString("hex"))
        : textLiteral(text);
    case "integer": {
      // The server would round it.
      const number = numberIn(text);
      return number === undefined ? textLiteral(text) : numberLiteral(number, kind, column);
    }
    default:
      return textLiteral(text);
  }
}

/** Converts a string that the server reads as a number (`+1.50`, `.5`, `007`, surrounding spaces) to JSON syntax. */
function numberIn(text: string): string | undefined {
  const found = /^[\t-\r ]*([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?([eE][+-]?\d+)?[\t-\r ]*$/.exec(text);
  if (!found) return undefined;
  const [, sign, whole = "", fraction = "", exponent = ""] = found;
  const decimals = fraction === "" ? "" : `.${fraction}`;
  return `${sign === "-" ? "-" : ""}${whole.replace(/^0+(?=\d)/, "") || "0"}${decimals}${exponent}`;
}

/** The server compares and checks a FLOAT as a double: 0.1 would not match it, and 3.4028235e38 would be too large. */
function floatLiteral(text: string): Bound {
  const single = Math.fround(Number(text));
  return `'${Number.isFinite(single) && single !== 0 ? single : text}'`;
}

function numberLiteral(text: string, kind: Kind, column: string): Bound {
  switch (kind) {
    case "integer":
    case "bit": {
      const whole = /^-?\d+$/.test(text) ? text : integerText(text);
      // The server would round a fraction, read an overlong number as a double, and wrap a negative one for BIT.
      if (whole === undefined || whole.length > 20 || (kind === "bit" && Number(whole) < 0))
        throw sqlErrors.OUT_OF_RANGE({ column });
      return whole;
    }
    case "year":
    case "label":
      return /^-?\d{1,20}$/.test(text) ? text : textLiteral(text);
    default:
      // Quoted, so that a text or JSON column keeps its digits and other columns read them exactly.
      return `'${text}'`;
  }
}

/** Normalizes integers such as `1.0` and `1E2`. */
function integerText(text: string): string | undefined {
  const whole = new JsonNumber(text).toBigInt();
  return whole === undefined ? undefined : String(whole);
}
