import { checkTls, tlsSchema } from "@mqb/net";
import { type CheckContext, type Diagnostic, Diagnostics, field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";
import { parseUrl } from "./url.ts";

const INPUT = { "x-mqb-side": "input" } as const;
const OUTPUT = { "x-mqb-side": "output" } as const;
const name = z.string().min(1).nullish();

const options = z.strictObject({
  url: z.string().meta({
    description: "`redis://[user:password@]host[:port][/db]`, `rediss://…` for TLS, or `redis+unix:///path[?db=1]`.",
    examples: ["redis://localhost:6379"],
  }),
  stream: name.meta({
    description: "The stream's key. An output accepts a template. Default: the route name.",
    "x-mqb-template": "required",
  }),
  username: z.string().nullish().meta({ description: "The ACL user. A user in the URL takes precedence." }),
  password: z
    .string()
    .nullish()
    .meta({ secret: true, description: "The password. A password in the URL takes precedence." }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings. `required: true` enables TLS for a `redis://` URL." }),
  group: name.meta({ ...INPUT, description: "The consumer group, created if missing. Default: `mq-bridge-<stream>`." }),
  consumer_name: name.meta({
    ...INPUT,
    description:
      "This consumer's name, unique within the group. With a fixed name, a restarted process rereads its pending entries at once. Default: generated.",
  }),
  subscriber_mode: field(z.boolean(), false, {
    ...INPUT,
    description: "Read without a group: every subscriber receives every entry, and no position is stored.",
  }),
  read_from_start: field(z.boolean(), false, {
    ...INPUT,
    description: "A new group or a subscriber starts at the oldest entry instead of after the newest.",
  }),
  block_ms: field(integer(0, 86_400_000), 5000, {
    ...INPUT,
    description: "The longest wait of one read at the server; 0 selects the default. A read that is 5 s late fails.",
  }),
  redelivery_timeout_ms: field(milliseconds(), 60_000, {
    ...INPUT,
    description:
      "Claim entries that another consumer has neither acknowledged nor renewed for this long; 0 disables it.",
  }),
  internal_buffer_size: integer(1, 1_000_000)
    .nullish()
    .meta({ ...INPUT, description: "The maximum number of entries per read. Default: the route's `batch_size`." }),
  reader_connections: field(integer(1, 64), 1, {
    ...INPUT,
    description: "The number of connections that read a group's backlog in parallel. The order is preserved.",
  }),
  format: field(z.enum(["normal", "fields"]), "normal", {
    ...INPUT,
    description:
      "`normal`: a field named `payload` is the payload, and the others are metadata. `fields`: the payload is always a JSON object of all fields.",
  }),
  source_metadata: field(z.boolean(), false, {
    ...INPUT,
    description: "Add the entry id as `mqb.src.redis_stream_id`.",
  }),
  maxlen: integer(1)
    .nullish()
    .meta({ ...OUTPUT, description: "Trim the stream to this many entries, including entries that were not read." }),
  approx_trim: field(z.boolean(), true, {
    ...OUTPUT,
    description: "Trim with `MAXLEN ~`, which is faster and keeps slightly more than `maxlen`.",
  }),
});

export const schema = options.meta({ "x-mqb-source": { identifiedBy: ["url", "stream"] } });

/** The configuration of `redis_streams` as a user writes it. */
export type RedisStreamsConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

export function streamOf(config: Config, context: { readonly route: string }): string {
  return config.stream ?? context.route;
}

export function groupOf(config: Config, context: { readonly route: string }): string {
  return config.group ?? `mq-bridge-${streamOf(config, context)}`;
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  parseUrl(config.url);
  const report = new Diagnostics(checkTls(config.tls, ["tls"], "client"));
  if (side === "output") return report.all;
  if (/\$\{(?:metadata|payload):/.test(config.stream ?? "")) {
    report.error("stream", "the stream of an input cannot be a template", "name one stream");
  }
  if (config.subscriber_mode) {
    const ignored = { ...config, reader_connections: config.reader_connections > 1 };
    for (const option of ["group", "consumer_name", "reader_connections"] as const) {
      if (ignored[option]) report.noEffect(option, `${option} has no effect with subscriber_mode`, "remove it");
    }
  } else if (config.redelivery_timeout_ms === 0 && !config.consumer_name) {
    const message = "entries that are pending when the process crashes are never delivered again";
    report.warning("redelivery_timeout_ms", message, "set consumer_name, or a timeout above 0");
  }
  return report.all;
}
