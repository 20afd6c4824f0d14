import { csvConfig } from "@mqb/formats";
import { proxySchema, tlsSchema } from "@mqb/net";
import { headerName, oauth2Schema, pointerSchema } from "@mqb/net/http-client";
import { field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

const parameter = (description: string, example: string) =>
  z
    .string()
    .min(1)
    .nullish()
    .meta({ description, examples: [example] });

/** The values of `format`. Except for `raw`, they are also file extensions. */
export const DOWNLOAD_FORMATS = ["csv", "tsv", "json", "jsonl", "ndjson", "parquet", "raw"] as const;

const downloadOptions = z.strictObject({
  url: z
    .string()
    .min(1)
    .meta({
      description: "The URL of a file, or of the first page of an API. Its query is sent as it is written.",
      examples: ["https://example.org/items.csv"],
    }),
  format: z.enum(DOWNLOAD_FORMATS).nullish().meta({
    description:
      "`json` is an array, an object or an API response, and `raw` one payload per line. Default: from the extension, or else the Content-Type. In a URL, write it after `#`.",
  }),
  csv: csvConfig.nullish(),
  custom_headers: z
    .record(headerName, z.string().meta({ secret: true }))
    .nullish()
    .meta({
      description:
        "Headers of the requests. Like all credentials, they are not sent to another origin after a redirect. In a URL, `headers` is short for it, and `bearer_token=TOKEN` sets `authorization`.",
      examples: [{ "x-api-key": "${KEY}" }],
    }),
  records_at: pointerSchema.nullish().meta({
    description:
      "JSON pointer to the array of records in a response. An empty string makes the whole object one record. Default: the only member, the features of GeoJSON, or the only array of a paged response.",
    examples: ["/data/users"],
  }),
  page_param: parameter("The parameter for the page number, in the query or a JSON body.", "page"),
  offset_param: parameter("The parameter for the number of records to skip.", "offset"),
  cursor_param: parameter("The parameter or GraphQL argument for the cursor of the next page.", "after"),
  cursor_at: pointerSchema.nullish().meta({
    description:
      "With `cursor_param`: JSON pointer to the cursor in a response. Default: a header such as `X-Next-Cursor`.",
    examples: ["/meta/next"],
  }),
  cursor_field: parameter("With `cursor_param`: the field of a page's last record that is the cursor.", "id"),
  max_pages: integer(1).nullish().meta({ description: "Stop after this many pages. Default: read all." }),
  method: z
    .string()
    .regex(/^(?:get|post)$/i, { error: "expected GET or POST" })
    .toUpperCase()
    .nullish()
    .meta({ description: "`GET` or `POST`. Default: POST with `body`, else GET. In a URL, write it after `#`." }),
  body: z.string().nullish().meta({
    description:
      "The request body: JSON or a form, unless `custom_headers` has a content type. In a URL, write it after `#`.",
  }),
  body_file: z.string().min(1).nullish().meta({
    description: "A file with the request body; a `.graphql` file is sent as a GraphQL query.",
  }),
  polling_interval_ms: milliseconds(1).nullish().meta({
    description: "Download everything again this long after each end. A drain reads it once. Default: read it once.",
  }),
  reconnect: field(z.union([z.boolean(), z.literal("auto")]), false, {
    description:
      "Request a stream of events or lines again when it ends, with `Last-Event-ID`. `--follow` sets it. `auto`, the default of a short route, also accepts a response that is not a stream, and reads it once.",
  }),
  basic_auth: z
    .tuple([z.string().meta({ secret: true }), z.string().meta({ secret: true })])
    .nullish()
    .meta({ description: "User and password. They may also be part of `url`." }),
  oauth2: oauth2Schema.nullish().meta({ description: "OAuth2 client credentials." }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings for an https URL." }),
  proxy: proxySchema,
  request_timeout_ms: field(milliseconds(1), 60_000, {
    description: "The longest wait for a response or its next part.",
  }),
  max_message_bytes: field(integer(1, 1024 ** 3), 64 * 1024 ** 2, {
    description: "The longest record, and the largest JSON object that contains the records of a page.",
  }),
});

/** The options of a `download` endpoint. */
export const downloadSchema = downloadOptions.meta({
  "x-mqb-plaintext": { schemes: { http: "https://" } },
  "x-mqb-groups": {
    common: "url format custom_headers records_at body body_file polling_interval_ms",
    paging: "page_param offset_param cursor_param cursor_at cursor_field max_pages",
    CSV: "csv",
  },
});

/** The options of a `download` endpoint before validation. */
export type DownloadOptions = z.input<typeof downloadSchema>;
export type DownloadConfig = z.output<typeof downloadSchema>;
