import { isUtf8 } from "node:buffer";
import { tryParseJson } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { checkName } from "./config.ts";

/** A header value and its AMQP type. Scalars are text, so that JSON preserves them exactly. */
export type Field = readonly [type: string, value: string | readonly Field[] | { readonly [name: string]: Field }];

interface Scalar {
  readonly type: string;
  readonly size: number;
  read(bytes: Buffer): string;
  /** Converts text to the value that amqplib encodes. Throws if the text is not a value of this type. */
  parse(text: string): unknown;
}

function integer(type: string, size: number, signed: boolean): Scalar {
  const wrap = (value: bigint): bigint => (signed ? BigInt.asIntN(size * 8, value) : BigInt.asUintN(size * 8, value));
  return {
    type,
    size,
    read: (bytes) => String(wrap(BigInt(`0x${bytes.toString("hex")}`))),
    parse(text) {
      ensure(String(wrap(BigInt(text))) === text);
      return size === 8 ? text : Number(text);
    },
  };
}

function float(type: string, size: number, read: (bytes: Buffer) => number, round: (value: number) => number): Scalar {
  const format = (value: number): string => (Object.is(value, -0) ? "-0" : String(value));
  return {
    type,
    size,
    read: (bytes) => format(read(bytes)),
    parse(text) {
      // RabbitMQ closes the connection when it parses NaN or an infinity.
      ensure(Number.isFinite(Number(text)) && format(round(Number(text))) === text);
      return Number(text);
    },
  };
}

const decimal: Scalar = {
  type: "decimal",
  size: 5,
  read(bytes) {
    const places = bytes.readUInt8();
    const digits = String(bytes.readUInt32BE(1)).padStart(places + 1, "0");
    return places === 0 ? digits : `${digits.slice(0, -places)}.${digits.slice(-places)}`;
  },
  parse(text) {
    const digits = Number(text.replace(".", ""));
    ensure(/^\d+(\.\d{1,255})?$/.test(text) && digits < 2 ** 32);
    return { places: text.split(".")[1]?.length ?? 0, digits };
  },
};

const boolean: Scalar = {
  type: "boolean",
  size: 1,
  read: (bytes) => String(bytes[0] !== 0),
  parse(text) {
    ensure(text === "true" || text === "false");
    return text === "true";
  },
};

/** Fixed-size types by their tag on the wire. The names are amqplib's. */
const SCALARS = new Map<string, Scalar>([
  ["t", boolean],
  ["b", integer("int8", 1, true)],
  ["B", integer("uint8", 1, false)],
  ["s", integer("int16", 2, true)],
  ["u", integer("uint16", 2, false)],
  ["I", integer("int32", 4, true)],
  ["i", integer("uint32", 4, false)],
  ["l", integer("int64", 8, true)],
  ["T", integer("timestamp", 8, false)],
  ["f", float("float", 4, (bytes) => bytes.readFloatBE(), Math.fround)],
  ["d", float("double", 8, (bytes) => bytes.readDoubleBE(), Number)],
  ["D", decimal],
]);
const SCALARS_BY_TYPE = new Map([...SCALARS.values()].map((scalar) => [scalar.type, scalar]));

/** Reads the entries of a field table that amqplib has already validated. */
export function readTable(bytes: Buffer): [name: string, field: Field][] {
  return new FieldReader(bytes).table();
}

/** Splits a field table into the bytes of each name and of its tagged value. */
export function splitTable(bytes: Buffer): [name: Buffer, value: Buffer][] {
  return new FieldReader(bytes).split();
}

class FieldReader {
  private readonly bytes: Buffer;
  private offset = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  table(): [string, Field][] {
    return this.repeat(() => [this.take(this.take(1).readUInt8()).toString(), this.field()]);
  }

  split(): [Buffer, Buffer][] {
    return this.repeat(() => {
      const name = this.take(this.take(1).readUInt8());
      const start = this.offset;
      this.field();
      return [name, this.bytes.subarray(start, this.offset)];
    });
  }

  private field(): Field {
    const tag = this.take(1).toString("latin1");
    const scalar = SCALARS.get(tag);
    if (scalar) return [scalar.type, scalar.read(this.take(scalar.size))];
    if (tag === "V") return ["void", ""];
    const body = this.take(this.take(4).readUInt32BE());
    if (tag === "F") return ["table", Object.fromEntries(readTable(body))];
    if (tag === "S" && isUtf8(body)) return ["string", body.toString()];
    if (tag !== "A") return ["bytes", body.toString("base64")];
    const items = new FieldReader(body);
    return ["array", items.repeat(() => items.field())];
  }

  private repeat<T>(read: () => T): T[] {
    const values: T[] = [];
    while (this.offset < this.bytes.length) values.push(read());
    return values;
  }

  private take(size: number): Buffer {
    this.offset += size;
    return this.bytes.subarray(this.offset - size, this.offset);
  }
}

/** The metadata value of a header: arrays and tables are JSON. */
export function fieldToText([, value]: Field): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** The inverse of `fieldToText`, in amqplib's notation. Text that is not a value of the type remains a string. */
export function textToHeader(type: string, text: string): unknown {
  const value = type === "array" || type === "table" ? tryParseJson(text) : text;
  if (value === undefined) return text;

  try {
    return toHeader([type, value as Field[1]]);
  } catch {
    return text;
  }
}

function toHeader([type, value]: Field): unknown {
  if (type === "array") return (value as readonly Field[]).map(toHeader);
  if (type === "table") {
    ensure(typeof value === "object" && !Array.isArray(value) && !Object.keys(value).some(checkName));
    const entries = Object.entries(value as Record<string, Field>).map(([name, field]) => [name, toHeader(field)]);
    // Explicitly typed, because amqplib would take a key named "!" for the type.
    return { "!": "object", value: Object.fromEntries(entries) };
  }
  ensure(typeof value === "string");
  if (type === "string") return value;
  if (type === "void" && value === "") return null;
  const bytes = type === "bytes" ? readBase64(value) : undefined;
  if (bytes) return bytes;
  const scalar = SCALARS_BY_TYPE.get(type);
  ensure(scalar !== undefined);
  return { "!": type, value: scalar.parse(value) };
}

function ensure(valid: boolean): asserts valid {
  if (!valid) throw new TypeError("the value does not match its type");
}
