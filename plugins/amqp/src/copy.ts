import { errors } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type EndpointTraits,
  type Example,
  type RawConfig,
  routePositionName,
} from "@mqb/sdk/commands";
import { ANY_QUEUE_OFFSETS } from "./config.ts";

const target = "amqp";
const MAX_PREFETCH_COUNT = 2048;
const NAME_HINT = "add ?queue=NAME or ?exchange=NAME; the path of the URL is the virtual host";

export const examples: readonly Example[] = [
  { description: "Print a queue without consuming it", command: 'mqb copy "$AMQP?queue=orders" - --peek' },
  { description: "Publish the lines of a file", command: 'mqb copy orders.jsonl "$AMQP?queue=orders"' },
  {
    description: "Move messages to another queue",
    command: 'mqb copy "$AMQP?queue=failed" "$AMQP?queue=orders" --drain',
  },
  { description: "Watch an exchange", command: 'mqb copy "$AMQP?exchange=events&routing_key=orders.*" -' },
];

export function traits(written: RawConfig): EndpointTraits {
  return { replies: written["request_reply"] === true };
}

/** A copy creates a queue or an exchange only on request, so that a misspelled name is an error. */
export const copy: CopyDefinition = {
  source(written, request) {
    if (written["queue"] == null && !written["exchange"])
      throw errors.INVALID_CONFIG({ target, reason: "the source names no queue" }, { hint: NAME_HINT });
    const subscribes = written["subscribe_mode"] ?? written["queue"] == null;
    const config = {
      ...(request.peer.content === "envelopes" && { keep_routing_key: true }),
      ...(written["prefetch_count"] == null && { max_prefetch_count: MAX_PREFETCH_COUNT }),
      ...written,
    };
    const { route, resume } = request;
    if (subscribes && resume && route !== undefined) return ownQueue(config, route, request);
    return subscribes ? subscription(config, request) : queue(config, request);
  },

  target(written, { peer, sameType }) {
    const isAddressed = written["queue"] != null || written["routing_key"] != null;
    if (!isAddressed && !written["exchange"])
      throw errors.INVALID_CONFIG({ target, reason: "the target names no queue" }, { hint: NAME_HINT });
    const defaults: Record<string, unknown> = { no_declare_queue: written["arguments"] == null };
    if (written["subscribe_mode"]) defaults["require_subscriber"] = true;
    // Like a shovel, a copy between brokers keeps the routing keys.
    else if (!isAddressed) defaults["routing_key"] = sameType ? "${metadata:mqb.src.amqp_routing_key}" : "";
    if (!isAddressed && peer.content === "envelopes") defaults["keep_routing_key"] = true;
    return { config: { ...defaults, ...written } };
  },
  deadLetter: (written) => ({ config: written["subscribe_mode"] ? { require_subscriber: true, ...written } : written }),
};

function queue(written: RawConfig, { peek, last, filtered, route }: CopyRequest): CopySource {
  const name = `queue "${written["queue"]}"`;
  const binds = Boolean(written["exchange"]) && written["no_declare_queue"] !== true;
  const peeks = peek || written["peek"] === true;
  if (peeks && binds) {
    const reason = `a peek does not bind ${name} to an exchange`;
    throw errors.INVALID_CONFIG({ target, reason }, { hint: "remove exchange and routing_key" });
  }
  const isStream = !ANY_QUEUE_OFFSETS.includes(written["stream_offset"] ?? "first");
  const selective = !peeks && !isStream && (written["selective"] ?? filtered) === true;
  const notices = [
    peeks && !isStream && `${name} keeps its messages; unless it is a stream, they become "redelivered"`,
    binds &&
      `${name} is bound to exchange "${written["exchange"]}", and stays so after ${route === undefined ? "the copy" : "the route stops"}`,
  ];
  const notice = notices.find((text) => text !== false);
  return {
    config: {
      no_declare_queue: !binds && written["arguments"] == null,
      stream_offset: "first",
      ...(selective && { selective }),
      ...written,
      ...(peek && { peek }),
      ...(last !== undefined && { peek_last: last }),
    },
    starts: "the oldest message",
    ends: "the number of messages that the queue had at the start",
    endsByDefault: peeks || selective,
    effect: !isStream && `removes the ${selective ? "matching " : ""}messages from ${name}, unless it is a stream`,
    deletes: !isStream,
    keepsRejected: selective,
    ...(notice && { notice }),
    honorsLast: true,
  };
}

/** An exchange stores nothing, so the copy reads it through a temporary queue, and takes no message from other queues. */
function subscription(written: RawConfig, { drain, peek, last }: CopyRequest): CopySource {
  const name = `exchange "${written["exchange"] || written["queue"]}"`;
  const isExplicit = written["subscribe_mode"] === true;
  if (last !== undefined || (peek && drain !== false) || (drain && !isExplicit)) {
    const hint = "read one of its queues with ?queue=NAME, or omit the flag to watch new messages";
    throw errors.INVALID_CONFIG({ target, reason: `${name} stores no messages` }, { hint });
  }
  const key = written["routing_key"];
  const keys = key == null ? "; a direct exchange needs routing_key" : ` with the routing key "${key}"`;
  return {
    config: {
      subscribe_mode: true,
      no_declare_queue: true,
      // A missing exchange is created as a topic exchange if there is a routing key.
      ...(written["no_declare_queue"] !== false && { routing_key: "#" }),
      ...written,
      ...(peek && { peek }),
    },
    starts: "the next message",
    ends: isExplicit ? "the first pause" : "the first pause, if subscribe_mode=true is set",
    effect: false,
    notice: `only messages that ${name} receives from now on are copied${keys}`,
  };
}

/** An exchange stores nothing, so a route needs a queue of its own that fills while the route is stopped. */
function ownQueue(written: RawConfig, route: string, request: CopyRequest): CopySource {
  const source = queue({ routing_key: "#", ...written, queue: routePositionName(route) }, request);
  if (written["routing_key"] != null || source.notice === undefined) return source;
  return { ...source, notice: `${source.notice}; a direct exchange needs routing_key` };
}
