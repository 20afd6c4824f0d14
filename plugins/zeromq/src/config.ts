import {
  type CheckContext,
  checkTrust,
  type Diagnostic,
  Diagnostics,
  field,
  formatField,
  integer,
  milliseconds,
  type Side,
  trustMetadataField,
} from "@mqb/sdk";
import * as z from "zod";

const SOCKET_TYPES = { input: ["pull", "sub", "rep"], output: ["push", "pub", "req"] } as const;

const options = z.strictObject({
  url: z.string().meta({
    description: "The address: `tcp://host:port` or `ipc://path`.",
    examples: ["tcp://127.0.0.1:5555"],
    "x-mqb-listens": { when: "bind" },
  }),
  socket_type: z
    .enum([...SOCKET_TYPES.input, ...SOCKET_TYPES.output])
    .nullish()
    .meta({ description: "Input: `pull` (default), `sub` or `rep`. Output: `push` (default), `pub` or `req`." }),
  topic: z.string().nullish().meta({
    description: "For `sub`, the prefix to subscribe to; default: everything. For `pub`, the topic or a template.",
    "x-mqb-template": "required",
  }),
  bind: field(z.boolean(), false, { description: "Listen on `url` instead of connecting to it." }),
  trust_metadata: trustMetadataField({
    description: "With `bind`: accept `mqb.*` metadata from peers. By default only `mqb.id` is accepted.",
    "x-mqb-side": "input",
  }),
  format: formatField(["raw_framed", "raw", "json"], "raw_framed", {
    description:
      "`raw_framed`: a metadata frame and a payload frame. `raw`: only the payload. `json`: an array per batch.",
  }),
  internal_buffer_size: field(integer(1, 2 ** 31 - 1), 128, {
    description: "The high-water mark: the number of ZeroMQ messages queued per peer before the sender waits.",
  }),
  heartbeat_timeout_ms: integer(100, 3_600_000).nullish().meta({
    description:
      "Send ZMTP heartbeats, and reconnect after this long without traffic. Off by default, because backpressure that lasts this long also disconnects, which loses the messages in transit.",
  }),
  request_timeout_ms: field(milliseconds(1), 30_000, {
    description: "How long `req` waits for a reply.",
    "x-mqb-side": "output",
  }),
  linger_ms: field(integer(1, 86_400_000), 30_000, {
    description: "How long to wait for queued messages to be sent on close, and in a drain for a peer to accept one.",
    "x-mqb-side": "output",
  }),
  backend: z.enum(["try_omq", "try-omq", "omq", "zmq"]).nullish().meta({
    description: "Selects a library in mq-bridge. mqb always uses libzmq, which interoperates with all of them.",
  }),
});

export const schema = options.meta({
  "x-mqb-groups": {
    common: "url socket_type topic bind",
  },
});

/** The configuration of the `zeromq` endpoint. */
export type ZeroMqConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

export function socketTypeOf(config: Config, side: Side): NonNullable<Config["socket_type"]> {
  return config.socket_type ?? SOCKET_TYPES[side][0];
}

/** Whether the peers of an input may set `mqb.*` metadata. Anyone can connect to a bound socket. */
export function trustsPeers({ bind, trust_metadata }: Config): boolean {
  return !bind || trust_metadata;
}

/** The host and port of a `tcp://` URL. */
export function tcpAddress(url: string): { host: string; port: number } | undefined {
  const [, ipv6, name, port] = /^tcp:\/\/(?:\[([\w:.%]+)\]|([\w.*-]+)):(\d{1,5})\/?$/.exec(url) ?? [];
  return port && Number(port) <= 65_535 ? { host: (ipv6 ?? name)!, port: Number(port) } : undefined;
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  const report = new Diagnostics();
  const address = tcpAddress(config.url);
  if (!address && !/^(ipc|inproc):\/\/./.test(config.url))
    report.error("url", "invalid ZeroMQ address", "use tcp://host:port or ipc://path");
  if (address?.host === "*" && !config.bind) report.error("url", "cannot connect to *", "set bind: true");
  const type = socketTypeOf(config, side);
  const allowed: readonly string[] = SOCKET_TYPES[side];
  if (!allowed.includes(type))
    report.error("socket_type", `a ${type} socket cannot be an ${side}; use ${allowed.join(", ")}`, "change the type");
  if (config.url.startsWith("ipc:") && type !== "req" && type !== "rep") {
    const message = "over ipc://, libzmq loses messages if the sender closes while the receiver's queue is full";
    report.warning("url", message, "use tcp://127.0.0.1:PORT");
  }
  if (config.topic && type !== "pub" && type !== "sub")
    report.noEffect("topic", `topic has no effect on a ${type} socket`, "remove it, or use pub and sub");
  if (side === "input" && config.trust_metadata && !config.bind)
    report.noEffect("trust_metadata", "trust_metadata has no effect without bind", "remove it");
  // File permissions protect an ipc:// socket.
  const trust = { trusted: config.bind && config.trust_metadata, authenticated: address === undefined };
  return [
    ...report.all,
    ...checkTrust(trust, "restrict access to the port, because ZeroMQ peers are not authenticated"),
  ];
}
