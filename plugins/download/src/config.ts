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
      description: "The URL of a file, or of the first page of an API. Its query string is sent unchanged.",
      examples: ["https://example.org/items.csv"],
    }),
  format: z.enum(DOWNLOAD_FORMATS).nullish().meta({
    description:
      "The format of the response. `json` reads an array, an object or an API response, and `raw` makes each line a message. By default, the URL's extension decides, or else the `Content-Type`. In a URI, write it after `#`, as in `/report#format=csv`.",
  }),
  csv: csvConfig.nullish().meta({ description: csvConfig.description }),
  custom_headers: z
    .record(headerName, z.string().meta({ secret: true }))
    .nullish()
    .meta({
      description:
        "Headers to add to each request. They can hold credentials, so they are not sent to another origin after a redirect. In a URI, write `headers.NAME=VALUE`, or `bearer_token=TOKEN` to set `authorization`.",
      examples: [{ "x-api-key": "${KEY}" }],
    }),
  records_at: pointerSchema.nullish().meta({
    description:
      'Where the array of records is in a JSON response, as a JSON pointer. For `{"data":{"users":[…]}}`, write `/data/users`. An empty string makes the whole response one record. By default, mqb finds an array that is the response\'s only field, the only array of a paged response, or the `features` of GeoJSON.',
    examples: ["/data/users"],
  }),
  page_param: parameter(
    "For an API with numbered pages: the name of the parameter that selects the page. It is sent in the query string or in a JSON body.",
    "page",
  ),
  offset_param: parameter(
    "For an API that pages by offset: the name of the parameter with the number of records to skip.",
    "offset",
  ),
  cursor_param: parameter(
    "For an API that pages by cursor: the name of the parameter or GraphQL argument that takes the cursor.",
    "after",
  ),
  cursor_at: pointerSchema.nullish().meta({
    description:
      "Where the next page's cursor is in a response, as a JSON pointer. Requires `cursor_param`. By default, the cursor comes from a header such as `X-Next-Cursor`.",
    examples: ["/meta/next"],
  }),
  cursor_field: parameter(
    "Take the next page's cursor from this field of the last record. Requires `cursor_param`.",
    "id",
  ),
  max_pages: integer(1).nullish().meta({ description: "Stop after this many pages. Default: read all." }),
  method: z
    .string()
    .regex(/^(?:get|post)$/i, { error: "expected GET or POST" })
    .toUpperCase()
    .nullish()
    .meta({
      description:
        "The request method, `GET` or `POST`. Default: POST if there is a body, otherwise GET. In a URI, write it after `#`.",
    }),
  body: z.string().nullish().meta({
    description:
      "The request body. It is sent as JSON or as a form, unless `custom_headers` sets another content type. In a URI, write it after `#`.",
  }),
  body_file: z.string().min(1).nullish().meta({
    description: "A file that contains the request body. A `.graphql` file is sent as a GraphQL query.",
  }),
  polling_interval_ms: milliseconds(1).nullish().meta({
    description:
      "After each download, wait this long and then download everything again. Without it, or with `--drain`, the URL is read once.",
  }),
  reconnect: field(z.union([z.boolean(), z.literal("auto")]), false, {
    description:
      "Reconnect when a stream of events or lines ends, and send `Last-Event-ID` to continue it. `--follow` turns it on. `auto` reconnects to a stream too, but reads any other response once. A route uses `auto` unless it is in mq-bridge syntax.",
  }),
  basic_auth: z
    .tuple([z.string().meta({ secret: true }), z.string().meta({ secret: true })])
    .nullish()
    .meta({
      description:
        "The user name and password for Basic authentication, as `[USER, PASSWORD]`. You can also write them in `url`.",
    }),
  oauth2: oauth2Schema.nullish().meta({ description: "Authenticate with the OAuth2 client credentials grant." }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings for an https URL." }),
  proxy: proxySchema,
  request_timeout_ms: field(milliseconds(1), 60_000, {
    description: "How long to wait for a response to begin, and then for each further part of it.",
  }),
  max_message_bytes: field(integer(1, 1024 ** 3), 64 * 1024 ** 2, {
    description: "The maximum size of a record. It also limits a JSON object that wraps the records of a page.",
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
