import { doubleText, JsonNumber, type JsonValue, tryParse, writeJson } from "@mqb/json";
import { batchStage, defineMiddleware, eachMessage, field, type Message, tryParseJson } from "@mqb/sdk";
import { CHANGE_METADATA, readDateTime } from "@mqb/sdk/tables";
import * as z from "zod";
import { type Scalar, TYPES_KEY, withTypes } from "./annotations.ts";

const schema = z.strictObject({
  mode: field(z.enum(["exact", "relaxed", "plain"]), "exact", {
    description:
      "`exact` keeps every BSON type, for a MongoDB output. `relaxed` and `plain` give the result of that `json_mode`.",
  }),
});

/** The `extended_json` options as a user writes them. */
export type ExtendedJsonConfig = z.input<typeof schema>;
type Settings = z.output<typeof schema>;
type Mode = Settings["mode"];

const annotationsSchema = z.array(z.tuple([z.string(), z.string(), z.string()]));

const NOT_FINITE = /^(?:NaN|-?Infinity)$/;
/** Tests for the form that Extended JSON takes. A string in another form stays a string, even if it is a time. */
const EXTENDED_JSON_DATE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d(?:\.\d{1,3})?(?:Z|[+-]\d\d:\d\d)$/;
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

export const extendedJson = defineMiddleware<Settings>({
  description:
    "Restores the BSON types of documents that were read with `json_mode: annotated`. Copies and short routes add it themselves",
  schema,
  readOnly: true,
  // Each field keeps its value in another notation, so a key still depends only on itself.
  effects: () => ({}),
  // The columns describe plain values. Extended JSON names its own types.
  describe: (table, { mode }) => (mode === "plain" ? table : { ...table, columns: [], partial: true }),
  output: batchStage(({ mode }: Settings) => eachMessage((message) => restore(message, mode))).output,
});

function restore(message: Message, mode: Mode): Message {
  const stored = message.metadata.get(TYPES_KEY);
  if (stored === undefined) return message;

  const metadata: Record<string, string | undefined> = { [TYPES_KEY]: undefined };
  const annotations = mode === "plain" ? undefined : annotationsSchema.safeParse(tryParseJson(stored)).data;
  if (!annotations) return message.with({ metadata });

  const convert = (json: Uint8Array): Buffer | undefined => {
    // A step may have turned the document into text.
    const document = tryParse(json);
    if (document === undefined) return undefined;
    return writeJson(withTypes(document, annotations, (value, type) => wrap(value, type, mode)));
  };

  // A sink finds the document of a change by these, so they need the same types.
  for (const name of [CHANGE_METADATA.key, CHANGE_METADATA.oldRow]) {
    const json = message.metadata.get(name);
    if (json !== undefined) metadata[name] = convert(Buffer.from(json))?.toString() ?? json;
  }
  return message.with({ payload: convert(message.payload) ?? message.payload, metadata });
}

/** A value that no longer fits its type, such as a masked date, stays as it is. */
function wrap(value: Scalar, type: string, mode: Mode): JsonValue {
  return (value instanceof JsonNumber ? wrapNumber(value, type, mode) : wrapString(value, type)) ?? value;
}

function wrapNumber(number: JsonNumber, type: string, mode: Mode): JsonValue | undefined {
  const { text } = number;
  if (type === "decimal") return tagged("$numberDecimal", text);
  if (mode === "relaxed") return undefined;

  const isLong = type === "long" && /^(?:0|-?[1-9]\d*)$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
  if (isLong) return tagged("$numberLong", text);

  const value = Number(text);
  const isDouble = type === "double" && Number.isFinite(value) && JsonNumber.of(value).equals(number);
  return isDouble ? tagged("$numberDouble", doubleText(value)) : undefined;
}

function wrapString(text: string, type: string): JsonValue | undefined {
  if (type === "objectId" && /^[\da-f]{24}$/.test(text)) return tagged("$oid", text);
  if (type === "double" && NOT_FINITE.test(text)) return tagged("$numberDouble", text);
  if (type === "decimal" && NOT_FINITE.test(text)) return tagged("$numberDecimal", text);
  if (type === "uuid" && UUID.test(text)) return binary(text.replaceAll("-", ""), "04");
  if (type.startsWith("binData") && text.length % 2 === 0 && !/[^\da-f]/.test(text))
    return binary(text, type.slice(-2));

  if (type !== "date" || !EXTENDED_JSON_DATE.test(text)) return undefined;

  const ms = readDateTime(text)?.epochMilliseconds;
  if (ms === undefined) return undefined;
  return tagged("$date", ms < 0 ? tagged("$numberLong", String(ms)) : text);
}

function binary(hex: string, subType: string): JsonValue {
  const base64 = Buffer.from(hex, "hex").toString("base64");
  return tagged("$binary", new Map(Object.entries({ base64, subType })));
}

function tagged(tag: string, value: JsonValue): JsonValue {
  return new Map([[tag, value]]);
}
