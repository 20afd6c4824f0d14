import { hash } from "node:crypto";
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, jsonEquals } from "@mqb/json";
import { idFromBytes } from "@mqb/sdk";
import { jsonText } from "./codecs.ts";
import { DATA, type Schema } from "./schema.ts";

/** The values that Debezium writes for a large value that an update did not change, and that the log therefore lacks. */
export class Placeholder {
  private readonly text: string;
  private readonly base64: string;
  private readonly codes: readonly JsonNumber[];
  private readonly uuid: string;
  private readonly strings: readonly string[];
  private readonly containers: readonly JsonValue[];

  constructor(text: string) {
    const bytes = Buffer.from(text);
    this.text = text;
    this.base64 = bytes.toString("base64");
    this.codes = Array.from(new Int8Array(bytes), (code) => JsonNumber.of(BigInt(code)));
    // Java's UUID.nameUUIDFromBytes.
    const digest = hash("md5", bytes, "buffer");
    digest[6] = (digest[6]! & 0x0f) | 0x30;
    digest[8] = (digest[8]! & 0x3f) | 0x80;
    this.uuid = idFromBytes(digest);
    const hstore = new Map([[text, text]]);
    this.strings = [text, this.base64, bytes.toString("hex"), jsonText(hstore)];
    this.containers = [[text], [this.base64], [this.uuid], this.codes, hstore];
  }

  matches(value: JsonValue): boolean {
    if (typeof value === "string") return this.strings.includes(value);
    return (isJsonArray(value) || isJsonObject(value)) && this.containers.some((one) => jsonEquals(one, value));
  }

  /** Returns the placeholder for a column, or `undefined` if its type has none. */
  valueFor({ type, name, items }: Schema): JsonValue | undefined {
    if (type === "string") return this.text;
    if (type === "bytes" && name === undefined) return this.base64;
    if (items?.name === `${DATA}Uuid`) return [this.uuid];
    if (items?.type === "string") return [this.text];
    return items?.name === undefined && (items?.type === "int32" || items?.type === "int64") ? this.codes : undefined;
  }
}
