import { checkTls, tlsSchema } from "@mqb/net";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  field,
  headersField,
  integer,
  isTemplate,
  messageField,
  milliseconds,
} from "@mqb/sdk";
import { readDateTime } from "@mqb/sdk/tables";
import * as z from "zod";
import { parseUrl } from "./url.ts";

const INPUT = { "x-mqb-side": "input" } as const;
const OUTPUT = { "x-mqb-side": "output" } as const;
const KEY_TEMPLATE = { ...OUTPUT, "x-mqb-template": "required", "x-mqb-literal-braces": true } as const;
const name = z.string().min(1).nullish();

/** Returns the entry id at which a time begins, or `undefined` if the text is not a time. */
function idOfTime(text: string): string | undefined {
  const time = readDateTime(text);
  return time && `${Math.max(0, time.epochMilliseconds)}`;
}

/** Yields an entry id. */
const endTime = z.string().transform((text, context) => {
  const id = idOfTime(text);
  if (id === undefined) context.addIssue("must be a time such as 2026-01-31T12:00:00Z");
  return id ?? z.NEVER;
});
/** Yields an entry id as a string, or the negated number of entries before the end. */
const startPosition = z.union([z.string(), z.int()]).transform((value, context) => {
  const text = `${value}`;
  if (text === "earliest" || text === "-") return "0";
  if (text === "latest" || text === "$") return 0;
  if (/^-[1-9]\d{0,14}$/.test(text)) return Number(text);
  if (/^\d{1,19}(?:-\d{1,19})?$/.test(text)) return text;
  const id = idOfTime(text);
  if (id !== undefined) return id;
  context.addIssue(
    "must be earliest, latest, an entry id, a time such as 2026-01-31T12:00:00Z, or -N for the last N entries",
  );
  return z.NEVER;
});

const options = z.strictObject({
  url: z.string().meta({
    description:
      "`redis://[user:password@]host[:port][/db]`, `rediss://…` for TLS, or `redis+unix:///path[?db=1]`. For a cluster, one or more of its nodes, separated by commas. For Sentinel, `redis+sentinel://[user:password@]host1,host2/NAME[/db][?sentinel_password=…]` or `rediss+sentinel://…`.",
    examples: ["redis://localhost:6379"],
  }),
  stream: name.meta({
    description: "The stream's key. An output accepts a template. Default: the route name.",
    "x-mqb-template": "required",
    "x-mqb-literal-braces": true,
  }),
  list: name.meta({
    description:
      "A list instead of a stream. An input reads it once from its head, or with `delete_acked` consumes it. An output appends, and accepts a template.",
    "x-mqb-template": "required",
    "x-mqb-literal-braces": true,
  }),
  channel: name.meta({
    description:
      "A Pub/Sub channel instead of a stream: at most once. An input accepts a pattern such as `news.*`, and an output a template.",
    "x-mqb-template": "required",
  }),
  key: name.meta({
    ...KEY_TEMPLATE,
    description: "Instead of a stream: `SET` this key, a template such as `user:${payload:id}`, to the payload.",
  }),
  hash: name.meta({
    ...KEY_TEMPLATE,
    description: "Like `key`, with `HSET`: each member of a JSON object sets a field, and a null removes it.",
  }),
  lookup: field(z.boolean(), false, {
    ...OUTPUT,
    description:
      "Read the `key` or `hash` and reply with it, instead of writing it. In the short form, `from` of a `lookup` step sets it.",
  }),
  value: name.meta({ ...KEY_TEMPLATE, description: "With `key`: a template for the value, instead of the payload." }),
  ttl: integer(1, 2 ** 31 - 1)
    .nullish()
    .meta({ ...OUTPUT, description: "With `key` or `hash`: the seconds after which the key expires." }),
  apply_changes: z
    .boolean()
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "With `key` or `hash`: `true` applies change events from any input, so that a delete removes its key; `false` writes each as an ordinary message. Default: the events of a CDC input are applied, and any other event fails unless it only sets its key.",
    }),
  require_subscriber: z
    .boolean()
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "With `channel`: fail a message that no subscriber receives, instead of discarding it. Default: `true` in a drain or a copy that ends.",
    }),
  username: z.string().nullish().meta({ description: "The ACL user. A user in the URL takes precedence." }),
  password: z
    .string()
    .nullish()
    .meta({ secret: true, description: "The password. A password in the URL takes precedence." }),
  tls: tlsSchema
    .nullish()
    .meta({ description: "TLS settings. A certificate file or `required: true` enables TLS for a `redis://` URL." }),
  group: name.meta({
    ...INPUT,
    description:
      "The consumer group, created if missing. Default: `mq-bridge-<stream>`. Outside mq-bridge syntax, a route has `mqb-route-ROUTE`.",
  }),
  consumer_name: name.meta({
    ...INPUT,
    description:
      "This consumer's name, unique within the group. With a fixed name, a restarted process rereads its pending entries at once. Default: generated.",
  }),
  subscriber_mode: field(z.boolean(), false, {
    ...INPUT,
    description: "Read without a group: every subscriber receives every entry, and no position is stored.",
  }),
  read_from_start: z
    .boolean()
    .nullish()
    .meta({
      ...INPUT,
      description:
        "A new group or a subscriber starts at the oldest entry instead of after the newest. Default: `true`, except with `subscriber_mode`.",
    }),
  start_from: startPosition.nullish().meta({
    ...INPUT,
    description:
      "The first entry of a new group or a subscriber: `earliest`, `latest`, an entry id, a time (in UTC unless it has an offset), or `-N` for the last N entries; in a copy also an age such as `1h`. Takes precedence over `read_from_start`.",
    examples: [-5, "1767225600000-0", "2026-01-31T12:00:00Z"],
  }),
  until: endTime.nullish().meta({
    ...INPUT,
    description:
      "End before the first entry at or after this time (in UTC unless it has an offset). Requires reading without a group and `drain_end: backlog`, as in a copy.",
    examples: ["2026-01-31T13:00:00Z"],
  }),
  peek: field(z.boolean(), false, {
    ...INPUT,
    description: "Read the entries that the group has not received yet, without joining or creating it.",
  }),
  delete_acked: field(z.boolean(), false, {
    ...INPUT,
    description:
      "Delete each entry when it is acknowledged, unless another group has yet to read or acknowledge it. Dropped entries are kept. With `list`: remove each element; the list must have no other consumer.",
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
  format: field(z.enum(["normal", "fields", "auto"]), "normal", {
    description:
      "`normal`: a field named `payload` is the payload, and the others are metadata. `fields`: the payload is a JSON object with one member per field. `auto`: `fields`, except that an input reads the entries of an mqb output as `normal`, and an output writes those and all payloads that are not JSON objects as `normal`.",
  }),
  keep_types: field(z.boolean(), true, {
    ...OUTPUT,
    description:
      "With `format: fields` or `auto`: add the field `mqb.json_fields`, from which an input restores numbers, booleans, nulls, arrays and objects.",
  }),
  source_metadata: field(z.boolean(), false, {
    ...INPUT,
    description: "Add the entry id as `mqb.src.redis_stream_id`.",
  }),
  keep_entry_ids: field(z.boolean(), false, {
    ...OUTPUT,
    description:
      "Give each entry the id that it has in a Redis input with `source_metadata`. An id that the stream already has with the same fields is skipped.",
  }),
  id: messageField(
    "The entry id, which must increase: `MILLISECONDS`, `MILLISECONDS-SEQUENCE`, or `MILLISECONDS-*` if times repeat.",
  ),
  headers: headersField("Further fields"),
  maxlen: integer(1)
    .nullish()
    .meta({ ...OUTPUT, description: "Trim the stream to this many entries, including entries that were not read." }),
  approx_trim: field(z.boolean(), true, {
    ...OUTPUT,
    description: "Trim with `MAXLEN ~`, which is faster and keeps slightly more than `maxlen`.",
  }),
});

export const schema = options.meta({
  "x-mqb-examples": [{ url: "redis://localhost:6379", stream: "orders" }],
  "x-mqb-plaintext": {
    schemes: {
      redis: "rediss:// or tls.required",
      "redis+sentinel": "rediss+sentinel:// or tls.required",
      valkey: "valkeys:// or tls.required",
    },
  },
  "x-mqb-groups": {
    common: "url stream list channel key hash group start_from format maxlen",
    "source with a consumer group": "consumer_name redelivery_timeout_ms delete_acked peek",
  },
  "x-mqb-option-hints": {
    "dump restore": "to copy keys between servers, use the Redis command MIGRATE with COPY",
    "topic queue": "write stream=NAME, list=NAME or channel=NAME",
    "key hash set zset": "a target writes strings with key=TEMPLATE and hashes with hash=TEMPLATE",
  },
  "x-mqb-source": { identifiedBy: ["url", "stream", "list", "channel"] },
});

/** The configuration of `redis_streams` as a user writes it. */
export type RedisStreamsConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

export function streamOf(config: Config, context: { readonly route: string }): string {
  return config.stream ?? context.route;
}

export function groupOf(config: Config, context: { readonly route: string }): string {
  return config.group ?? `mq-bridge-${streamOf(config, context)}`;
}

export function joinsGroup({ subscriber_mode, peek }: Config): boolean {
  return !subscriber_mode && !peek;
}

export type Kind = "stream" | "list" | "channel" | "key" | "hash";

export function kindOf(config: Config): Kind {
  return (["list", "channel", "key", "hash"] as const).find((kind) => config[kind] != null) ?? "stream";
}

const WRITE_KEYS = "for one key per message, write key=user:${payload:id} or hash=user:${payload:id} in single quotes";
const OPTIONS_OF: Partial<Record<Kind, readonly string[]>> = {
  list: ["delete_acked"],
  key: ["lookup", "value", "ttl", "apply_changes"],
  hash: ["lookup", "ttl", "apply_changes"],
};

/** The other kinds have none of the options of streams. */
function checkWithoutStream(config: Config, { route }: CheckContext, report: Diagnostics): Diagnostic[] {
  const kind = kindOf(config);
  const writesKeys = (kind === "key" || kind === "hash") && !config.lookup;
  if (writesKeys && !isTemplate(config[kind]!))
    report.error(
      kind,
      `each message would replace the previous one in a constant ${kind}`,
      `${WRITE_KEYS}; to append, write stream=NAME or list=NAME`,
    );
  if (config.value != null && !isTemplate(config.value))
    report.error("value", "value must be a template", "write value=${payload:FIELD} in single quotes");
  for (const option of ["value", "ttl", "apply_changes"] as const)
    if (config.lookup && config[option] != null)
      report.error(option, `a lookup writes nothing, so it has no ${option}`, "remove it");
  const allowed = [
    "url",
    "username",
    "password",
    "tls",
    "source_metadata",
    kind,
    ...(OPTIONS_OF[kind] ?? ["require_subscriber"]),
  ];
  const defaults: Readonly<Record<string, unknown>> = options.parse({ url: config.url, stream: route });
  for (const [option, value] of Object.entries(config))
    if (value != null && value !== defaults[option] && !allowed.includes(option))
      report.error(option, `${option} cannot be combined with ${kind}`, "remove one of them");
  return report.all;
}

function checkStreamOutput(config: Config, report: Diagnostics): Diagnostic[] {
  if (!config.keep_types && config.format === "normal")
    report.noEffect("keep_types", "keep_types has no effect with format: normal", "set format: fields");
  if (config.require_subscriber) report.error("require_subscriber", "require_subscriber needs a channel");
  if (config.lookup) report.error("lookup", "a lookup needs a key or a hash", "write key=user:${payload:id}");
  for (const option of ["value", "ttl", "apply_changes"] as const)
    if (config[option] != null) report.error(option, `${option} does not apply to a stream`, WRITE_KEYS);
  if (config.id != null && config.keep_entry_ids) report.error("id", "id cannot be combined with keep_entry_ids");
  return report.all;
}

export function check(config: Config, context: CheckContext): Diagnostic[] {
  parseUrl(config.url);
  const report = new Diagnostics(checkTls(config.tls, ["tls"], "client"));
  if (kindOf(config) !== "stream") return checkWithoutStream(config, context, report);
  if (context.side === "output") return checkStreamOutput(config, report);
  if (config.until != null && joinsGroup(config))
    report.error("until", "a group cannot end at a time", "remove the group, or set peek: true");
  if (config.delete_acked && !joinsGroup(config))
    report.error("delete_acked", "delete_acked needs a consumer group", "remove subscriber_mode and peek");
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
