import { CODEC_NAMES } from "@mqb/codecs";
import { proxySchema, tlsSchema } from "@mqb/net";
import { maxBufferedBytesSchema } from "@mqb/net/unstable";
import { headerName as name, oauth2Schema } from "@mqb/net/http-client";
import { originsSchema } from "@mqb/net/http-listener";
import { field, integer, milliseconds, trustMetadataField } from "@mqb/sdk";
import * as z from "zod";
import { signatureSchema } from "./webhook.ts";

export const DEFAULT_BATCH_CONCURRENCY = 20;

const methodName = z.string().regex(/^[A-Za-z][A-Za-z-]*$/, { error: "expected an HTTP method" });
const input = { "x-mqb-side": "input" } as const;
const output = { "x-mqb-side": "output" } as const;

const options = z.strictObject({
  url: z
    .string()
    .min(1, { error: "expected an address" })
    .meta({
      description:
        "Input: the address to listen on, `host:port`. Output: the URL or `host:port` to send to; its path and query may be a template.",
      "x-mqb-template": "required",
      examples: ["0.0.0.0:8080", "https://api.example/orders"],
      "x-mqb-listens": { side: "input", server: "http", mustDiffer: ["path", "method"] },
    }),
  path: z
    .string()
    .nullish()
    .meta({
      description: "The exact path to serve. Default: all paths that no other route serves.",
      examples: ["/orders"],
      ...input,
    }),
  method: methodName.nullish().meta({
    description: "Input: the method to serve; others get 405. Default: any. Output: the request method. Default: POST.",
    examples: ["POST"],
  }),
  tls: tlsSchema.nullish().meta({
    description:
      "Input: needs cert_file and key_file; with ca_file, clients must present a certificate. Output: files for an https URL.",
  }),
  workers: field(integer(0), 0, {
    description: "Accepted for compatibility with mq-bridge. It has no effect: one thread serves all connections.",
    ...input,
  }),
  message_id_header: field(name, "message-id", {
    description: "The header that contains the message id: a UUID, hex digits with `0x`, or decimal digits.",
    ...input,
  }),
  idempotency_key_header: name.nullish().meta({
    description:
      "Input: a header from which a stable id is derived if the request has no message id. Output: the header to send the id in, which makes it safe to send a request again.",
    examples: ["idempotency-key"],
  }),
  request_id_header: name.nullish().meta({
    description: "A header to add to every response, with the request's value for it or else the message id.",
    examples: ["x-request-id"],
    ...input,
  }),
  request_timeout_ms: field(milliseconds(1), 30_000, {
    description:
      "Input: timeout for receiving the body, and for the route's result. Output: timeout for a request and its response.",
  }),
  internal_buffer_size: field(integer(1), 100, {
    description: "Number of requests buffered for the route. Further requests wait up to two seconds and then get 503.",
    ...input,
  }),
  fire_and_forget: field(z.boolean(), false, {
    description: "Respond with 202 before the message is delivered. It is lost if the route fails.",
    ...input,
  }),
  ignore_probes: field(z.boolean(), false, {
    description:
      "Respond to GET, HEAD and OPTIONS with 200 instead of making them messages. On in a copy, unless `method` is set or the target is a proxy or replies.",
    ...input,
  }),
  decode_forms: field(z.boolean(), false, {
    description:
      "Convert a URL-encoded or multipart form to a JSON object of strings; a repeated field becomes an array, and a file an object with `filename` and `base64`. On in a copy to a table, a collection, an index, or a JSON, CSV or Parquet file.",
    ...input,
  }),
  pass_through_status: field(z.boolean(), false, {
    description:
      "Output: every status is a reply, including 404 and 500. On either side: an HTTP input responds to a transient failure with 502 instead of 500.",
  }),
  receive_streamable: field(z.boolean(), false, {
    description: "Split a body into messages as it arrives: NDJSON lines, server-sent events, or else chunks.",
    ...input,
  }),
  inline_response_fast_path: field(z.boolean(), true, {
    description: "Omit response headers that merely echo the request. `false` returns all of them.",
    ...input,
  }),
  server_protocol: field(z.enum(["auto", "http1_only", "http2_only"]), "auto", {
    description: "The HTTP versions to serve. Without TLS, HTTP/2 requires prior knowledge (h2c).",
    ...input,
  }),
  stream_response_to: z
    .unknown()
    .optional()
    .meta({
      description: "Receives the items of a response as they arrive, followed by an end marker.",
      examples: [{ stream_buffer: { topic: "responses" } }],
      "x-mqb-endpoint": "output",
      ...output,
    }),
  body: z
    .string()
    .nullish()
    .meta({
      description:
        "The request body instead of the payload. Values are escaped for JSON if it starts with `{` or `[`, and for a form if it starts with `NAME=`. `${payload:FIELD | json}` inserts a whole JSON value. In a URI, write `&` as `%26`.",
      examples: ['{"text":"New order ${payload:id}"}'],
      "x-mqb-template": true,
      ...output,
    }),
  body_format: z
    .enum(["form", "json_array", "ndjson"])
    .nullish()
    .meta({
      description:
        "`form` sends a JSON object as a URL-encoded form; the others send several messages in one request. Default: the payload as it is, or `json_array` with `batch_size`. A copy derives it from the content type in `custom_headers`.",
      ...output,
    }),
  batch_size: integer(1)
    .nullish()
    .meta({
      description:
        "The most messages in one request, which succeed or fail together. A request never spans two batches of the route. Default: 1, or 100 with `json_array` and `ndjson`. In a URI, write it after `#`.",
      ...output,
    }),
  batch_field: z
    .string()
    .min(1)
    .nullish()
    .meta({
      description: "With `json_array`: send an object with the array in this field.",
      examples: ["records"],
      ...output,
    }),
  check_response: field(z.boolean(), false, {
    description:
      'Reject a message whose 2xx response reports a failure, as Slack does with `"ok":false` and GraphQL with `errors`. On in a copy, unless the responses are used.',
    ...output,
  }),
  batch_concurrency: integer(1)
    .nullish()
    .meta({
      default: DEFAULT_BATCH_CONCURRENCY,
      description:
        "Concurrent requests per batch. With 1, the default for an outbox, the route keeps the order of its messages, also across retries.",
      ...output,
    }),
  tcp_keepalive_ms: field(milliseconds(), 60_000, {
    description: "TCP keep-alive delay; 0 disables it.",
    ...output,
  }),
  pool_idle_timeout_ms: field(milliseconds(1), 90_000, {
    description: "Idle timeout of a connection, unless the server requests a shorter one.",
    ...output,
  }),
  compression: field(z.enum(CODEC_NAMES), "none", {
    description: "Codec of the request bodies; overrides `compression_enabled`.",
    ...output,
  }),
  compression_enabled: z.boolean().nullish().meta({
    default: false,
    description: "Output: gzip for the request bodies. Input: compress responses according to Accept-Encoding.",
  }),
  compression_threshold_bytes: field(integer(0), 1024, { description: "Smaller bodies are not compressed." }),
  concurrency_limit: field(integer(1), 100, {
    description:
      "Maximum number of completely received requests in progress. Further requests wait up to two seconds and then get 503.",
    ...input,
  }),
  header_read_timeout_ms: milliseconds(1)
    .nullish()
    .meta({
      description: "Timeout for receiving the request headers. Default: 60,000.",
      ...input,
    }),
  max_body_bytes: integer(1).nullish().meta({
    description:
      "Maximum body size, also after decompression. Input: larger requests get 413; default: 64 MiB. Output: limits responses; default: 256 MiB.",
  }),
  max_buffered_bytes: maxBufferedBytesSchema,
  basic_auth: z
    .tuple([z.string().meta({ secret: true }), z.string().meta({ secret: true })])
    .nullish()
    .meta({ description: "User and password. Input: clients must send them. Output: they are sent." }),
  required_headers: z
    .record(name, z.string().min(1).meta({ secret: true }))
    .nullish()
    .meta({
      description:
        "Headers that clients must send with these values; others get 401. They do not become metadata. In a URI, also `bearer_token=TOKEN` or `headers.NAME=VALUE`.",
      examples: [{ "x-gitlab-token": "${TOKEN}" }],
      ...input,
    }),
  oauth2: oauth2Schema.nullish().meta({
    description: "OAuth2 client credentials. The token is cached, and renewed before it expires or after a 401.",
    ...output,
  }),
  proxy: proxySchema.meta({ ...proxySchema.meta(), ...output }),
  webhook_signature: signatureSchema.nullish().meta({
    description:
      "Input: verify request signatures, and respond with 401 if one is invalid. Output: sign requests. In a URI, `hmac_secret`, `hmac_header` and so on are short for its fields.",
  }),
  allow_override: field(z.boolean(), false, {
    description:
      "Let the sender of a message choose the method, path and query, even if this output configures them or has credentials.",
    ...output,
  }),
  trust_metadata: trustMetadataField(),
  allowed_origins: originsSchema.nullish().meta({
    description:
      "The web pages that may send requests, or `*`; others get 403. Default: any, except on a loopback address, where only the `access-control-allow-origin` of `custom_headers` may.",
    examples: [["https://app.example"]],
    ...input,
  }),
  custom_headers: z
    .record(name, z.string().meta({ secret: true }))
    .nullish()
    .meta({
      default: {},
      description:
        "Headers to add to requests or responses. They override metadata of the same name. In the URI of an output, `headers` is short for it, and `bearer_token=TOKEN` sets `authorization`.",
      examples: [{ "x-api-key": "${KEY}" }],
    }),
  forward_headers: z
    .union([z.boolean(), z.array(name)])
    .nullish()
    .meta({
      description:
        "Input: the request headers that become metadata. Output: the metadata that becomes request headers. All, none, or these names, in any case and with `*` at the end for a prefix. A list includes credentials such as `authorization` only if it names them exactly, and an output sends those of a listener only then. Default: all. An output with credentials sends, of a sender's headers, only those for content and tracing, and a list adds to that.",
      examples: [["content-type", "x-github-*"]],
    }),
  shared: field(z.boolean(), true, {
    description: "Share connections with other outputs to the same server.",
    ...output,
  }),
});

/** The options of an `http` endpoint. The types, the JSON Schema and the reference are derived from it. */
export const httpSchema = options.meta({
  "x-mqb-examples": [{ url: "https://api.example.org/orders", method: "POST" }],
  "x-mqb-plaintext": { schemes: { http: "https://" }, localSecrets: ["webhook_signature"] },
  "x-mqb-groups": {
    common:
      "url path method custom_headers basic_auth required_headers webhook_signature body body_format batch_size batch_field",
    connection: "tcp_keepalive_ms pool_idle_timeout_ms",
    compression: "compression compression_enabled compression_threshold_bytes",
  },
});

/** The options of an `http` endpoint before validation. */
export type HttpOptions = z.input<typeof httpSchema>;
export type HttpConfig = z.output<typeof httpSchema>;
