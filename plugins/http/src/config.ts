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
        "The address that a source listens on, or the URL that a target sends to. A source takes `host:port`. A target's path and query can contain placeholders, as in `https://api.example/orders/${payload:id}`.",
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
    description:
      "The HTTP method that a target sends, or the only one that a source accepts. A target sends POST by default. A source accepts any method by default; if you set one, other requests get 405.",
    examples: ["POST"],
  }),
  tls: tlsSchema.nullish().meta({
    description:
      "TLS settings for HTTPS. A source needs `cert_file` and `key_file`; add `ca_file` to require client certificates. A target needs them only for a private certificate authority or a client certificate.",
  }),
  workers: field(integer(0), 0, {
    description: "Accepted for compatibility with mq-bridge. It has no effect: one thread serves all connections.",
    ...input,
  }),
  message_id_header: field(name, "message-id", {
    description:
      "The request header to take the message ID from. Its value can be a UUID, a decimal number, or a hexadecimal number that begins with `0x`.",
    ...input,
  }),
  idempotency_key_header: name.nullish().meta({
    description:
      "The header that identifies repeated requests. A target sends the message ID in it, so that the server can recognize a retry. A source derives the message ID from it, unless the request has its own in `message_id_header`.",
    examples: ["idempotency-key"],
  }),
  request_id_header: name.nullish().meta({
    description:
      "Add this header to every response, so that clients can trace their requests. Its value is copied from the request, or is the message ID if the request lacks the header.",
    examples: ["x-request-id"],
    ...input,
  }),
  request_timeout_ms: field(milliseconds(1), 30_000, {
    description:
      "The timeout of a request. A target waits this long for the response. A source waits this long for the request body, and for the route to finish with the message.",
  }),
  internal_buffer_size: field(integer(1), 100, {
    description:
      "The number of requests that can be queued for the route. Further requests wait up to two seconds and then get 503.",
    ...input,
  }),
  fire_and_forget: field(z.boolean(), false, {
    description:
      "Respond with 202 as soon as a request is received, instead of after its message is delivered. The client then does not retry, so the message is lost if mqb crashes.",
    ...input,
  }),
  ignore_probes: field(z.boolean(), false, {
    description:
      "Respond to GET, HEAD and OPTIONS requests, such as health checks, with 200 instead of turning them into messages, or with 405 if they have a query or a body. It is turned on automatically unless you set `method` or the target replies, as a proxy does, except in mq-bridge syntax.",
    ...input,
  }),
  decode_forms: field(z.boolean(), false, {
    description:
      'Convert a URL-encoded or multipart form to a JSON object: `a=1&b=2&b=3` becomes `{"a":"1","b":["2","3"]}`. An uploaded file becomes an object with `filename` and `base64`. It is turned on automatically if a step reads fields or the target stores them, as a table or a CSV file does, except in mq-bridge syntax.',
    ...input,
  }),
  pass_through_status: field(z.boolean(), false, {
    description:
      "Make a target treat every response as a reply, including 404 and 500, as a proxy needs. If it is set on the source or the target, an HTTP source also reports a transient failure with 502 instead of 500.",
  }),
  receive_streamable: field(z.boolean(), false, {
    description:
      "Split a request body into several messages while it arrives. Each NDJSON line or server-sent event becomes one message. For other content types, each received chunk does.",
    ...input,
  }),
  inline_response_fast_path: field(z.boolean(), true, {
    description:
      "Omit the response headers that only repeat a header of the request. Set it to `false` to send them back too.",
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
      description:
        "An endpoint that receives a streamed response, one message for each line, event or chunk as it arrives. An empty message with the metadata `http_stream_end: true` marks the end.",
      examples: [{ stream_buffer: { topic: "responses" } }],
      "x-mqb-endpoint": "output",
      ...output,
    }),
  body: z
    .string()
    .nullish()
    .meta({
      description:
        "A template for the request body, which is sent instead of the payload. Inserted values are escaped as JSON if the template starts with `{` or `[`, and as form values if it starts with `NAME=`. To insert a whole JSON value, write `${payload:FIELD | json}`. In a URI, write `&` as `%26`.",
      examples: ['{"text":"New order ${payload:id}"}'],
      "x-mqb-template": true,
      ...output,
    }),
  body_format: z
    .enum(["form", "json_array", "ndjson"])
    .nullish()
    .meta({
      description:
        "How messages are encoded in the request body. `form` sends a JSON object as a URL-encoded form. `json_array` and `ndjson` send several messages in one request. By default, the payload is sent unchanged, or as `json_array` if you set `batch_size`. A form or NDJSON content type in `custom_headers` also selects that format, except in mq-bridge syntax or after an HTTP source.",
      ...output,
    }),
  batch_size: integer(1)
    .nullish()
    .meta({
      description:
        "The maximum number of messages in one request. They succeed or fail together. The route's own `batch_size` also limits a request. Default: 1, or 100 if `body_format` is `json_array` or `ndjson`. In a URI, write it after `#`, as in `/bulk#batch_size=100`.",
      ...output,
    }),
  batch_field: z
    .string()
    .min(1)
    .nullish()
    .meta({
      description:
        'Wrap a `json_array` body in an object, under this field. With `records`, the body is `{"records":[…]}`.',
      examples: ["records"],
      ...output,
    }),
  check_response: field(z.boolean(), false, {
    description:
      'Reject a message whose 2xx response reports a failure, as Slack does with `"ok":false` and GraphQL with `errors`. It is turned on automatically unless the route uses the responses, except in mq-bridge syntax.',
    ...output,
  }),
  batch_concurrency: integer(1)
    .nullish()
    .meta({
      default: DEFAULT_BATCH_CONCURRENCY,
      description:
        "How many requests of a batch are sent at the same time. Set it to 1 to preserve the ordering of messages, also across retries. If the source is an outbox, 1 is the default.",
      ...output,
    }),
  adaptive_concurrency: integer(1)
    .nullish()
    .meta({
      description:
        "Raise the number of requests in flight from `batch_concurrency` up to this while the server responds within a second. After a failure, such as 429 or a timeout, it returns to `batch_concurrency` for a minute. It has no effect if that is 1, or for change events. It is set to 100 automatically unless you set `batch_concurrency` or `pass_through_status`, callers wait for the responses or a request has several messages, except in mq-bridge syntax.",
      ...output,
    }),
  order_by_key: field(z.boolean(), false, {
    description:
      "Send the messages of one Kafka key or SQS FIFO group one at a time and in order, also across retries. Other messages are sent concurrently. It is turned on automatically unless callers wait for the responses, the method is GET or HEAD, or a request has several messages, except in mq-bridge syntax.",
    ...output,
  }),
  tcp_keepalive_ms: field(milliseconds(), 60_000, {
    description: "How long a connection is idle before TCP keep-alive probes start. 0 turns them off.",
    ...output,
  }),
  pool_idle_timeout_ms: field(milliseconds(1), 90_000, {
    description:
      "Close a connection after it has been idle for this long, or earlier if the server requests a shorter timeout.",
    ...output,
  }),
  compression: field(z.enum(CODEC_NAMES), "none", {
    description: "Compress request bodies with this codec. It overrides `compression_enabled`.",
    ...output,
  }),
  compression_enabled: z.boolean().nullish().meta({
    default: false,
    description:
      "Compress the bodies that mqb sends. A target compresses requests with gzip. A source compresses responses with a codec from the client's `Accept-Encoding`.",
  }),
  compression_threshold_bytes: field(integer(0), 1024, { description: "Bodies smaller than this are not compressed." }),
  concurrency_limit: field(integer(1), 100, {
    description:
      "The maximum number of requests that are processed at the same time. A request counts once its body has arrived. Further requests wait up to two seconds and then get 503.",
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
      "The maximum size of a received body, before and after decompression. A source responds to a larger request with 413; its default is 64 MiB. On a target it limits responses, and the default is 256 MiB.",
  }),
  max_buffered_bytes: maxBufferedBytesSchema,
  basic_auth: z
    .tuple([z.string().meta({ secret: true }), z.string().meta({ secret: true })])
    .nullish()
    .meta({
      description:
        "The user name and password for Basic authentication. A source requires them from its clients, and a target sends them. Write `[USER, PASSWORD]`, or `basic_auth=USER:PASSWORD` in a URI.",
    }),
  required_headers: z
    .record(name, z.string().min(1).meta({ secret: true }))
    .nullish()
    .meta({
      description:
        "Headers that every request must have, with exactly these values. Other requests get 401. The headers do not become metadata. In a URI, write `headers.NAME=VALUE`, or `bearer_token=TOKEN` to require a bearer token.",
      examples: [{ "x-gitlab-token": "${TOKEN}" }],
      ...input,
    }),
  oauth2: oauth2Schema.nullish().meta({
    description:
      "Authenticate with the OAuth2 client credentials grant. The access token is cached, and renewed before it expires or after a 401.",
    ...output,
  }),
  proxy: proxySchema.meta({ ...proxySchema.meta(), ...output }),
  webhook_signature: signatureSchema.nullish().meta({
    description:
      "Verify webhook signatures on a source, or sign the requests of a target. A request without a valid signature gets 401. In a URI, write its fields as `hmac_secret`, `hmac_scheme`, `hmac_header` and so on.",
  }),
  allow_override: field(z.boolean(), false, {
    description:
      "Let the sender of a message choose the request's method, path and query, through the metadata `http_method`, `http_path` and `http_query`. By default, a sender cannot override what you have configured, and chooses nothing if the target has a path, credentials or `custom_headers`.",
    ...output,
  }),
  trust_metadata: trustMetadataField(),
  allowed_origins: originsSchema.nullish().meta({
    description:
      "The origins of the web pages that may send requests, or `*` for all. Requests from other pages get 403. By default, any page may. On a loopback address such as `127.0.0.1`, the default allows only the origin that `custom_headers` names in `access-control-allow-origin`.",
    examples: [["https://app.example"]],
    ...input,
  }),
  custom_headers: z
    .record(name, z.string().meta({ secret: true }))
    .nullish()
    .meta({
      default: {},
      description:
        "Headers to add to a target's requests or a source's responses. They override metadata of the same name. In a target's URI, write `headers.NAME=VALUE`, or `bearer_token=TOKEN` to set `authorization`.",
      examples: [{ "x-api-key": "${KEY}" }],
    }),
  forward_headers: z
    .union([z.boolean(), z.array(name)])
    .nullish()
    .meta({
      description:
        'Which request headers a source turns into metadata, or which metadata a target sends as headers: `true` for all, `false` for none, or a list of names. Case is ignored, and `x-github-*` matches a prefix. On a target, a list adds to the content and trace headers and to the metadata that the route sets; a sender\'s credential, such as `authorization`, needs its exact name. The default is `true` for a source, `["*"]` for a proxy or a long-form target without credentials, and otherwise `[]`.',
      examples: [["content-type", "x-github-*"]],
    }),
  transport_headers: z
    .array(name)
    .nullish()
    .meta({
      description:
        "Which of the headers that describe the connection become metadata: `host`, `content-length` and hop-by-hop headers such as `connection`. The default is all of them. In a copy or a short route without `forward_headers`, it is those that the route reads, or all if it has a handler.",
      examples: [["host"]],
      ...input,
    }),
  shared: field(z.boolean(), true, {
    description: "Share connections with other targets that send to the same server.",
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
