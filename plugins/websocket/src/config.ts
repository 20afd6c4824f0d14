import { tlsSchema } from "@mqb/net";
import { maxBufferedBytesSchema } from "@mqb/net/unstable";
import { originsSchema } from "@mqb/net/http-listener";
import { field, integer, milliseconds, trustMetadataField } from "@mqb/sdk";
import * as z from "zod";
import { REMOTE_URL } from "./address.ts";

const DEFAULT_MAX_MESSAGE_BYTES = 64 * 1024 * 1024;

const input = { "x-mqb-side": "input" } as const;
const CREDENTIALS_ERROR = "expected a list of two strings: [user, password]";

const options = z.strictObject({
  url: z
    .string()
    .min(1)
    .meta({
      description:
        "The `host:port` to listen on (input), or the `ws://` or `wss://` URL of a server, optionally with credentials (input or output).",
      examples: ["0.0.0.0:9000", "wss://hub.example/feed"],
      "x-mqb-listens": {
        side: "input",
        unless: "connect",
        except: REMOTE_URL.source,
        server: "http",
        mustDiffer: ["path"],
      },
    }),
  connect: z
    .boolean()
    .nullish()
    .meta({
      ...input,
      description:
        "Connect to a server instead of listening. Default: true if `url` begins with `ws://` or `wss://`, unless it is only `localhost` or an IP address with a port and path.",
    }),
  first_message: z
    .string()
    .nullish()
    .meta({
      ...input,
      secret: true,
      description: "Client input: a text message, such as a subscription request, that is sent after every connect.",
    }),
  custom_headers: z
    .record(z.string().regex(/^[\w-]+$/), z.string().meta({ secret: true }))
    .nullish()
    .meta({
      description: "Client: headers of the handshake. In a URI, `bearer_token=TOKEN` sets `authorization`.",
      examples: [{ "x-api-key": "${KEY}" }],
    }),
  path: z
    .string()
    .nullish()
    .meta({
      ...input,
      description:
        "Listener: the exact path to serve. Default: all paths. HTTP and WebSocket inputs with different paths can share an address.",
      examples: ["/feed"],
    }),
  message_id_header: field(z.string().min(1), "message-id", {
    ...input,
    description:
      "Listener: the handshake header that provides the id of a client's first message. Later ids are derived from it and the message number.",
  }),
  routed_queue_capacity: field(integer(1, 1_000_000), 100, {
    ...input,
    description: "Number of buffered messages at which reading pauses.",
  }),
  backlog: field(integer(1, 65_535), 4096, { ...input, description: "Listener: length of the TCP accept queue." }).meta(
    {
      advanced: true,
    },
  ),
  header_read_timeout_ms: field(milliseconds(1), 60_000, {
    ...input,
    description: "Listener: time limit for receiving a handshake. Must match HTTP inputs on the same address.",
  }).meta({ advanced: true }),
  execution_mode: field(z.enum(["auto", "direct_only", "routed"]), "auto", {
    ...input,
    description:
      "`auto` and `routed` are equivalent. `direct_only` adds a `correlation_id` to each message and warns if the output does not reply.",
  }),
  tls: tlsSchema.nullish().meta({
    description:
      "TLS settings. A listener needs `cert_file` and `key_file`. A client uses TLS for `wss://` even without this block.",
  }),
  basic_auth: z
    .array(z.string().meta({ secret: true }), { error: CREDENTIALS_ERROR })
    .length(2, { error: CREDENTIALS_ERROR })
    .nullish()
    .meta({
      ...input,
      description: "Listener: the user and password that clients must send in the handshake.",
      examples: [["app", "${WS_PASSWORD}"]],
    }),
  trust_metadata: trustMetadataField({
    ...input,
    description:
      "Listener: accept the ids and metadata, including `mqb.*`, that the `websocket` output of another mqb process sends.",
  }),
  allowed_origins: originsSchema.nullish().meta({
    ...input,
    description: "Listener: the web pages that may connect, or `*`; others get 403. Default: none.",
    examples: [["https://app.example"]],
  }),
  max_connections: integer(1)
    .nullish()
    .meta({ ...input, description: "Listener: maximum number of clients; further ones get 503. Default: no limit." }),
  max_message_bytes: field(integer(1, 2 ** 30), DEFAULT_MAX_MESSAGE_BYTES, {
    ...input,
    description: "A larger incoming message closes the connection with code 1009.",
  }),
  max_buffered_bytes: maxBufferedBytesSchema,
  ping_interval_ms: field(milliseconds(), 20_000, {
    description:
      "Interval between ping frames of the protocol; mqb sends no heartbeat messages. A peer that is silent for a whole interval is disconnected. 0 disables pings.",
  }).meta({ advanced: true }),
});

export const websocketSchema = options.meta({
  "x-mqb-examples": [{ url: "ws://localhost:9000/orders" }],
  "x-mqb-plaintext": { schemes: { ws: "wss://" } },
  "x-mqb-groups": {
    common: "url connect first_message path",
  },
});

/** The configuration of a `websocket` endpoint. */
export type WebSocketConfig = z.input<typeof websocketSchema>;
export type WebSocketSettings = z.output<typeof websocketSchema>;

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly websocket: WebSocketConfig;
  }
}
