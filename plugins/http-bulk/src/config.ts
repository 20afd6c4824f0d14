import { CODEC_NAMES } from "@mqb/codecs";
import { proxySchema, tlsSchema } from "@mqb/net";
import { authSchema, orJsonText, pointerSchema } from "@mqb/net/http-client";
import { field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

export const REQUEST_TIMEOUT_MS = 300_000;
export const INPUT = { "x-mqb-side": "input" } as const;
export const OUTPUT = { "x-mqb-side": "output" } as const;
export const TEMPLATE = { "x-mqb-template": true } as const;

const pointer = (description: string) => pointerSchema.meta({ description });
const template = (description: string) => z.string().meta({ description, ...TEMPLATE });
const flag = (fallback: boolean, description: string) => field(z.boolean(), fallback, { description });
const path = (description: string) =>
  z
    .string()
    .startsWith("/", { error: "expected a path that starts with /" })
    .meta({ description, ...TEMPLATE });
const methodName = z
  .string()
  .regex(/^(?!connect$)[a-z]+$/i, { error: "expected an HTTP method" })
  .toUpperCase();
const method = field(methodName, "POST", { description: "HTTP method." });
const headerValue = z.string().regex(/^[\t -~]*$/, { error: "expected printable ASCII without line breaks" });
const statusPointer = pointer("The entry's HTTP status, which decides whether a failure is retried.").nullish();

const body = {
  method,
  format: field(z.enum(["ndjson", "json_array"]), "ndjson", { description: "Format of the request body." }),
  content_type: headerValue.nullish().meta({ description: "Overrides the content type that `format` implies." }),
};

const result = z
  .strictObject({
    lines: z
      .strictObject({
        success: pointer("A value that is `true` if the entry was accepted."),
        error: pointer("The reason for a failure.").nullish(),
        status: statusPointer,
      })
      .nullish()
      .meta({ description: "The response has one JSON line per entry." }),
    items: z
      .strictObject({
        path: field(pointerSchema, "", { description: "The array of entries." }),
        error: pointer("A value that exists if the entry failed.").nullish(),
        status: statusPointer,
        index: pointer("The entry's position, from 0. The array may then be partial or absent.").nullish(),
        success: z
          .strictObject({ path: pointer("The value to compare."), equals: z.unknown().nonoptional() })
          .nullish()
          .meta({ description: "The entry failed unless this value matches." }),
      })
      .refine((items) => items.error != null || items.success != null, { error: "expected error or success" })
      .nullish()
      .meta({ description: "The response has an array with one element per entry." }),
    job: z
      .strictObject({
        id: pointer("The job's id in the response."),
        poll: path("Path of the job's state, with `{id}`.").includes("{id}", { error: "expected {id} in the path" }),
        status: pointer("The state in the poll response."),
        succeeded: z.array(z.string()).min(1).meta({ description: "States that acknowledge the request." }),
        failed: z.array(z.string()).meta({ description: "States that fail the request." }),
        error: pointer("The reason for a failure.").nullish(),
        timeout_ms: field(milliseconds(1), 300_000, { description: "The request is retried after this time." }),
      })
      .nullish()
      .meta({ description: "The response names an asynchronous job, which is polled until it ends." }),
  })
  .refine((block) => Object.values(block).filter(Boolean).length <= 1, {
    error: "expected one of lines, items and job",
  })
  .nullish()
  .meta({ description: "Where the response reports failures. Default: the status decides." });

const upsert = z.strictObject({
  path: path("Request path, a template."),
  ...body,
  action: template("With `ndjson`: the line before each document.").nullish(),
  envelope: z.string().nullish().meta({ description: "With `json_array`: the body; `{documents}` is the array." }),
  document: template("Template of each document; `{document}` is the payload.").nullish(),
  max_documents: integer(1).nullish().meta({ description: "Maximum number of documents per request." }),
  split_on_reject: flag(true, "Bisect a rejected request, so that only the invalid documents fail."),
  result,
});

const remove = z.strictObject({
  path: path("Request path, a template; `{ids}` is the comma-separated ids."),
  method,
  id_field: field(z.string().min(1), "id", { description: "The payload field with the id." }),
  max_ids: field(integer(1), 1000, { description: "Maximum number of ids per request." }),
  envelope: z.string().nullish().meta({ description: "The body; `{ids}` is the array." }),
  line: z
    .string()
    .nullish()
    .meta({ description: "The form of each id, with `{id}`. Alone, it makes the body NDJSON." }),
  result,
});

const truncate = z.strictObject({
  path: path("Request path, a template."),
  method,
  body: z.string().nullish().meta({ description: "JSON request body." }),
  result,
});

const query = z.strictObject({
  path: path("Request path, a template."),
  ...body,
  request: template("Template of each message's entry; `{index}` is its number, from 1."),
  envelope: z.string().nullish().meta({ description: "With `json_array`: the body; `{requests}` is the array." }),
  responses: pointer("The array of entries. Default: the whole response.").nullish(),
  responses_text: pointer("A string of JSON, to which `responses` applies.").nullish(),
  value: field(pointerSchema, "", { description: "The reply within an entry." }),
  parse_value: flag(false, "Parse a string value as JSON."),
  found: pointer("A value that is `true` unless the entry is a miss.").nullish(),
  error: pointer("A value that exists if the entry failed.").nullish(),
  index: pointer("The entry's number, from 1. Default: entries match by position.").nullish(),
  stop_reason: pointer("A string to include in the error for unmatched entries.").nullish(),
  per_message: flag(false, "Send one request per message."),
  max_messages: integer(1).nullish().meta({ description: "Maximum number of messages per request." }),
  concurrency: integer(1)
    .nullish()
    .meta({ description: "Concurrent requests. Default: 8 with `per_message`, else 1." }),
  split_on_reject: z
    .boolean()
    .nullish()
    .meta({ default: true, description: "Bisect a rejected or unmatched request." }),
});

export const checkpointFields = {
  cursor_id: z
    .string()
    .min(1)
    .nullish()
    .meta({ description: "Name of the stored position.", ...INPUT }),
  checkpoint_store: z
    .string()
    .min(1)
    .nullish()
    .meta({ description: "URL of the store for the position.", "x-mqb-store": true, ...INPUT }),
};

export const pollingFields = {
  polling_interval_ms: field(milliseconds(1), 1000, { description: "Delay after an empty page.", ...INPUT }),
  max_polling_interval_ms: milliseconds(1)
    .nullish()
    .meta({ description: "The delay doubles up to this value.", ...INPUT }),
};

const read = z.strictObject({
  path: path("Request path; may contain `{cursor}` and `{limit}`."),
  method: methodName.nullish().meta({ description: "HTTP method. Default: POST with `body`, else GET." }),
  safe: z.boolean().nullish().meta({
    description: "The request changes nothing although it is not a GET, so a dry run may send it.",
    default: false,
  }),
  body: z.string().nullish().meta({ description: "JSON request body; may contain `{cursor}` and `{limit}`." }),
  items: field(pointerSchema, "", { description: "The array of items." }),
  payload: pointer("The payload within an item; a string loses its quotes. Default: the item.").nullish(),
  payload_encoding: z.enum(["base64", "none"]).nullish().meta({ description: "Encoding of `payload`." }),
  cursor: z
    .strictObject({
      response: pointer("The next cursor in the response; null or an empty string ends the read.").nullish(),
      item: pointer("The cursor in the last item.").nullish(),
      next_url: pointer("The URL of the next page in the response.").nullish(),
      link: flag(false, "Follow the `Link` header."),
      add: z.int().nullish().meta({ description: "Added to the value at `item`." }),
      start: z.unknown().optional().meta({ description: "The first cursor. Default: 0 when counting, else null." }),
      end_when_missing: flag(false, "A missing `response` value ends the read instead of failing it."),
    })
    .nullish()
    .meta({ description: "Where the next cursor comes from. Default: the number of items read." }),
  stream: z.enum(["sse", "ndjson"]).nullish().meta({ description: "Read one long response instead of pages." }),
  ...checkpointFields,
  ...pollingFields,
});

/** The fields that `http_bulk` and its presets share. */
export const commonFields = {
  url: z.string().min(1).meta({ description: "Base URL, without a query." }),
  operation: z
    .string()
    .nullish()
    .meta({
      description: "Template that selects upsert or delete. Default: the change event's operation.",
      ...TEMPLATE,
      ...OUTPUT,
    }),
  delete_values: field(z.array(z.string()), ["delete", "d"], {
    description: "The values of `operation` that mean delete, in any letter case.",
    ...OUTPUT,
  }),
  apply_changes: z
    .boolean()
    .nullish()
    .meta({
      description:
        "`true` applies change events from any input; `false` upserts them. Default: the events of a CDC input are applied, and any other event fails.",
      ...OUTPUT,
    }),
  max_request_bytes: field(integer(1), 10_485_760, { description: "Larger batches are split.", ...OUTPUT }),
  compression: field(z.enum(CODEC_NAMES), "none", { description: "Codec of upsert and delete bodies." }),
  request_timeout_ms: field(milliseconds(), REQUEST_TIMEOUT_MS, {
    description: "Longest wait for the response or its next part; 0 disables it.",
  }),
  connect_timeout_ms: field(milliseconds(1), 10_000, { description: "Connection timeout." }),
  tls: orJsonText(tlsSchema).nullish().meta({ description: "TLS settings for an https URL." }),
  proxy: proxySchema,
};

export const auth = orJsonText(authSchema).nullish().meta({ description: "Token or signature authentication." });

export const apiKey = headerValue.nullish().meta({ secret: true, description: "API key." });

const options = z.strictObject({
  ...commonFields,
  request_timeout_ms: milliseconds().nullish().meta({
    description:
      "Longest wait for the response or its next part; 0 disables it. Default: 300000; a stream is instead reopened after 60000 without an error.",
  }),
  headers: z
    .record(z.string(), headerValue.meta({ secret: true }))
    .nullish()
    .meta({ description: "Headers of every request." }),
  auth,
  upsert: upsert.nullish().meta({ description: "The request that writes documents.", ...OUTPUT }),
  update: upsert.nullish().meta({
    description: "The request that merges fields into documents, for change events that omit unchanged columns.",
    ...OUTPUT,
  }),
  delete: remove.nullish().meta({ description: "The request that deletes documents.", ...OUTPUT }),
  truncate: truncate.nullish().meta({ description: "The request that deletes all documents.", ...OUTPUT }),
  query: query.nullish().meta({ description: "The request that returns a reply per message.", ...OUTPUT }),
  read: read.nullish().meta({ description: "The request that reads pages or a stream.", ...INPUT }),
});

export const schema = options.meta({
  "x-mqb-examples": [{ url: "http://localhost:8080", upsert: { path: "/orders/bulk" } }],
  "x-mqb-plaintext": { schemes: { http: "https://" } },
  "x-mqb-groups": {
    common: "url headers",
    source: "read",
    "target: writes": "upsert update",
    "target: deletes": "delete truncate delete_values",
    lookup: "query",
  },
});

/** The `http_bulk` configuration as a user writes it. */
export type HttpBulkConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;
export type Upsert = z.output<typeof upsert>;
export type Query = z.output<typeof query>;
export type Read = z.output<typeof read>;
export type Result = z.output<typeof result>;
