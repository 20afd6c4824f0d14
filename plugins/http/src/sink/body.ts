/** Builds request bodies that differ from the payload: templates, forms, and several messages in one request. */
import { isJsonArray, isJsonObject, isValidJson, type JsonValue, peekJson, tryParse } from "@mqb/json";
import { textOf } from "@mqb/net/http-client";
import { asBuffer, type Clock, errors, type MessageBatch, Template } from "@mqb/sdk";
import type { HttpConfig } from "../config.ts";

const DEFAULT_BATCH_SIZE = 100;
const FORM_TYPE = "application/x-www-form-urlencoded";
const MEDIA_TYPES = {
  form: FORM_TYPE,
  json_array: "application/json",
  ndjson: "application/x-ndjson",
  text: "text/plain; charset=utf-8",
};
const FORM_START = /^[\w%.[\]-]+=/;
const JSON_START = /^\s*[{[]/;
const INVALID_BODY =
  "its body is not valid JSON; write ${payload:FIELD | json}, without quotes, to insert a value of any type";

export interface Bodies {
  /** Set if a request has several messages. */
  readonly batchSize: number | undefined;
  readonly contentType: string | undefined;
  /** @throws A `permanent` error for a message that does not fit. */
  render(batch: MessageBatch, index: number): Uint8Array;
  join(parts: readonly Uint8Array[]): Uint8Array;
}

/** The format of the bodies, or `undefined` if each is one payload or template. */
export function bodyFormatOf({ body_format, batch_size, batch_field }: Partial<HttpConfig>): HttpConfig["body_format"] {
  return body_format ?? ((batch_size ?? batch_field) == null ? undefined : "json_array");
}

/**
 * @returns `undefined` if each payload is sent as it is.
 * @throws A `config` error for an invalid template.
 */
export function compileBodies(config: HttpConfig, target: string, clock: Clock): Bodies | undefined {
  const format = bodyFormatOf(config);
  const { body: text, batch_field: field } = config;
  if (text == null && format == null) return undefined;
  const isJson = JSON_START.test(text ?? "");
  const isForm = FORM_START.test(text ?? "");
  const template = text == null ? undefined : compileBody(text, config, clock);
  const rejected = (reason: string) => errors.REJECTED({ target, reason });
  const textType = isJson ? "json_array" : "text";
  const isBatched = format === "json_array" || format === "ndjson";
  const [start, end] = field == null ? ["[", "]"] : [`{${JSON.stringify(field)}:[`, "]}"];
  return {
    batchSize: isBatched ? (config.batch_size ?? DEFAULT_BATCH_SIZE) : undefined,
    contentType: text === "" ? undefined : MEDIA_TYPES[isForm ? "form" : (format ?? textType)],
    render(batch, index) {
      const rendered = template?.resolve(batch, index, "");
      if (template && rendered === undefined) throw template.missingValue(batch, index, target, "its body");
      const body = rendered === undefined ? batch.payload(index) : Buffer.from(rendered);
      if (isForm || (format == null && !isJson)) return body;
      const json = readBody(body, format);
      if (json === undefined && format === "form" && FORM_START.test(asBuffer(body).toString("latin1", 0, 200)))
        return body;
      // The template may contain a credential, so the error does not quote the body.
      if (json === undefined) throw rejected(template ? INVALID_BODY : "it is not JSON");
      if (format !== "form") return format === "ndjson" ? Buffer.from(textOf([json]).slice(1, -1)) : body;
      if (!isJsonObject(json)) throw rejected("a form needs a JSON object");
      return Buffer.from(new URLSearchParams([...json].flatMap(([name, value]) => pairsOf(name, value))).toString());
    },
    join(parts) {
      if (format === "ndjson") return Buffer.concat(parts.flatMap((part) => [part, Buffer.from("\n")]));
      const items = parts.flatMap((part, i) => [Buffer.from(i === 0 ? start : ","), part]);
      return Buffer.concat([...items, Buffer.from(end)]);
    },
  };
}

/** Parses a body only if `format` rewrites it. Any other valid body is sent as it is, so null stands for its value. */
function readBody(body: Uint8Array, format: string | null | undefined): JsonValue | undefined {
  const isRewritten = format === "form" || format === "ndjson";
  return !isRewritten && isValidJson(body) ? null : tryParse(body);
}

/** The start of a body selects its default content type, so it also selects the escaping. */
function compileBody(text: string, config: HttpConfig, clock: Clock): Template {
  const options = { clock, env: process.env, counter: { next: 0 } };
  if (JSON_START.test(text)) return new Template(text, { ...options, syntax: "json" });
  if (FORM_START.test(text)) return new Template(text, { ...options, syntax: "form" });
  return new Template(text, { ...options, bodyHeaders: config.custom_headers ?? {} });
}

/** An array repeats its name, and an object has names such as `address[city]`. */
function pairsOf(name: string, value: JsonValue): [string, string][] {
  if (isJsonObject(value)) return [...value].flatMap(([key, member]) => pairsOf(`${name}[${key}]`, member));
  if (!isJsonArray(value)) return [[name, value === null ? "" : textOf(value)]];
  return value.flatMap((item, i) => pairsOf(isJsonObject(item) || isJsonArray(item) ? `${name}[${i}]` : name, item));
}

/** Returns the failure that a successful response reports. A field `error` alone, or one that the request has too, is data. */
export function failureIn(body: Uint8Array, request: Uint8Array): string | undefined {
  const bytes = asBuffer(body);
  const json = bytes.includes("false") || bytes.includes('"errors"') ? peekJson(body) : undefined;
  if (!isJsonObject(json) || json.has("id")) return undefined;
  const sent = peekJson(request);
  const own = (name: string): JsonValue | undefined => {
    const value = json.get(name);
    const isEcho = value !== undefined && isJsonObject(sent) && textOf([sent.get(name) ?? null]) === textOf([value]);
    return isEcho ? undefined : value;
  };
  const list = own("errors");
  const hasErrors = list === true || (isJsonArray(list) && list.length > 0);
  const hasReason = ["error", "message", "description"].some((name) => json.get(name) != null);
  const hasFailed = (hasReason || json.size === 1) && (own("ok") === false || own("success") === false);
  return hasErrors || hasFailed ? bytes.toString("utf8", 0, 300) : undefined;
}
