import {
  ACCEPTED,
  batchOf,
  type CheckContext,
  defineEndpoint,
  describeError,
  type Diagnostic,
  type EndpointConfig,
  type EndpointStatus,
  errors,
  failed,
  field,
  kindOf,
  type Logger,
  type Message,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
} from "@mqb/sdk";
import type { CopyRequest, CopyTarget, RawConfig } from "@mqb/sdk/commands";
import { isMap, isNotAttempted, isUnfinished, ReconnectingPublisher } from "@mqb/sdk/unstable";
import * as z from "zod";
import {
  closeAll,
  combineCapabilities,
  endpointField,
  flushAll,
  innerStatus,
  isSkipped,
  probeComposite,
  sendPart,
} from "./composite.ts";

const requestSchema = z.strictObject({
  to: endpointField("output", {
    description: "The endpoint that receives each message as a request and replies.",
    examples: [{ http: { url: "https://api.example.com/score" } }],
  }),
  forward_to: endpointField("output", {
    description:
      "The endpoint that receives each reply, or the original message if its request failed. `null` discards replies and failures; `response` replies to the sender.",
    examples: [{ file: { path: "answers.jsonl" } }, null],
  }),
  on_failure: field(z.enum(["forward", "fail"]), "forward", {
    description:
      "What a failed request does: `forward` sends the original message to `forward_to`; `fail` fails the message, and is the default of a copy unless `forward_to` is a `switch`.",
  }),
});

export interface RequestConfig {
  readonly to: EndpointConfig<"output"> | null;
  readonly forward_to: EndpointConfig<"output"> | null;
  readonly on_failure?: "forward" | "fail";
}

type RequestSettings = z.output<typeof requestSchema>;

export const request = defineEndpoint({
  description: "Sends each message as a request to one endpoint and forwards the reply to another",
  schema: requestSchema,
  effects: () => ({
    losesPositions: true,
    writes: { metadata: ["generated"] },
    hazard: {
      reason: "forwards a reply, which may differ on a replay",
      remedy: "use the lookup step for a query",
    },
  }),
  structural: true,
  output: { capabilities, open },
  children: ({ to, forward_to: next }) => [
    { path: "to", side: "output", endpoint: to },
    { path: "forward_to", side: "output", endpoint: next },
  ],
  check,
  commands: {
    traits: () => ({ replies: true }),
    probe: probeComposite,
    copy: { target: copyDefaults, deadLetter: copyDefaults },
  },
});

function copyDefaults(written: RawConfig, { nesting }: CopyRequest): CopyTarget {
  const next = written["forward_to"];
  // A `switch` tells the replies from the original messages, and a nested request that discards both is a mirror.
  const isHandled = (isMap(next) && "switch" in next) || (nesting !== undefined && isNull(next));
  return {
    config: isHandled ? written : { on_failure: "fail", ...written },
    usesRepliesOf: isNull(next) ? undefined : "to",
  };
}

/** Uses the capabilities of `forward_to`, which determines the outcome even if the request failed. */
function capabilities(_: RequestSettings, { children }: CheckContext): OutputCapabilities {
  const overall = combineCapabilities(children);
  const { confirms, replies } = combineCapabilities(children.filter((child) => child.path === "forward_to"));
  return { ...overall, confirms, replies };
}

async function open({ to, forward_to: next, on_failure }: RequestSettings, context: OpenContext): Promise<Publisher> {
  const { clock, log, path } = context;
  const discards = isNull(next) && on_failure !== "fail";
  const openTo = () => context.nested.openPublisher(to, "to");
  const first = await openTo().catch((error: unknown) => {
    // If replies are discarded, the route starts even while the endpoint is unreachable.
    if (discards && kindOf(error, "connection") === "connection") return undefined;
    throw error;
  });
  const reconnecting = new ReconnectingPublisher({ open: openTo, path: `${path}.request.to`, clock, log }, first);
  try {
    const forward = await context.nested.openPublisher(next, "forward_to");
    return new RequestPublisher({
      to: reconnecting,
      forward,
      discards,
      keepsOrder: context.keepsOrder === true,
      reportsFailures: on_failure === "fail" || (context.declared?.replies ?? false),
      log,
    });
  } catch (error) {
    await reconnecting.close();
    throw error;
  }
}

/** Written as `null`, `{}` or `{ null: … }`. */
function isNull(endpoint: unknown): boolean {
  if (endpoint === null || endpoint === "null") return true;
  return isMap(endpoint) && Object.keys(endpoint).every((key) => key === "null");
}

/** The setting that enables replies, by endpoint type. */
const REPLY_SETTINGS: Readonly<Record<string, string>> = {
  nats: "`request_reply: true`",
  memory: "`request_reply: true`",
  mongodb: "`request_reply: true`, `find` or `report_outcome: true`",
  sqlx: "`lookup_query`",
  clickhouse: "`lookup_query`",
  http_bulk: "`query`",
  zeromq: "`socket_type: req`",
};

/** An endpoint that never replies would accept every message and forward nothing. */
function check(_: RequestSettings, { children }: CheckContext): Diagnostic[] {
  const to = children.find((child) => child.path === "to");
  const next = children.find((child) => child.path === "forward_to");
  if (!to?.output || to.output.replies || !next || isNull(next.endpoint)) return [];
  const replySetting = REPLY_SETTINGS[to.type];
  const message = replySetting
    ? `\`request.to\` is "${to.type}", which never replies as it is configured; it does with ${replySetting}`
    : `\`request.to\` is "${to.type}", which never replies: there would be nothing to forward`;
  const hint = "name an endpoint that replies, or discard the replies with `forward_to: {}`";
  return [{ level: "error", path: ["to"], code: errors.INVALID_CONFIG.code, message, hint }];
}

interface RequestSetup {
  readonly to: Publisher;
  readonly forward: Publisher;
  /** Whether the replies and failures of `to` are discarded. */
  readonly discards: boolean;
  /** Whether a failed request fails its message, as it must if `forward` replies to the sender. */
  readonly reportsFailures: boolean;
  readonly keepsOrder: boolean;
  readonly log: Logger;
}

/** Sends each message to `to` and forwards the replies in message order, in one send. */
class RequestPublisher implements Publisher {
  private readonly setup: RequestSetup;
  private failing = false;

  constructor(setup: RequestSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const requested = await this.sendRequests(batch, signal);
    // There are no replies to forward.
    if (!requested) return undefined;
    if (this.setup.discards) {
      return requested.some(isSkipped)
        ? requested.map((outcome) => (isSkipped(outcome) ? outcome : ACCEPTED))
        : undefined;
    }

    const outcomes = requested.slice();
    const positions: number[] = [];
    const messages: Message[] = [];
    for (const [index, outcome] of requested.entries()) {
      if (outcome.type === "replied" || (outcome.type === "failed" && this.forwardsOriginal(outcome.error, signal))) {
        const original = batch.at(index);
        messages.push(outcome.type === "replied" ? inTraceOf(original, outcome.message) : original);
        positions.push(index);
      } else if (this.setup.keepsOrder && isUnfinished(outcome)) {
        outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: "forward_to" })), index + 1);
        break;
      }
    }
    if (messages.length === 0) return outcomes;

    const forwarded = await sendPart(
      { publisher: this.setup.forward, path: "forward_to", batch: batchOf(messages) },
      signal,
    );
    positions.forEach((at, i) => {
      outcomes[at] = finalOutcome(requested[at]!, forwarded?.[i] ?? ACCEPTED);
    });
    return outcomes;
  }

  flush(): Promise<void> {
    return flushAll([this.setup.to, this.setup.forward]);
  }

  close(): Promise<void> {
    return closeAll([this.setup.to, this.setup.forward]);
  }

  status(): EndpointStatus {
    const { discards } = this.setup;
    const to = innerStatus(this.setup.to);
    const forward = innerStatus(this.setup.forward);
    return {
      // Discarded failures do not affect health.
      healthy: (discards || to.healthy) && forward.healthy,
      target: `${to.target} -> ${forward.target}`,
      ...(!discards && to.error !== undefined ? { error: to.error } : {}),
      details: { to, forward_to: forward },
    };
  }

  private async sendRequests(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const outcomes = await sendPart({ publisher: this.setup.to, path: "to", batch }, signal);
    this.warnOnFailure(outcomes?.filter((outcome) => !isSkipped(outcome)));
    return outcomes;
  }

  /**
   * Whether the original message is forwarded instead of a reply. Requests aborted by a stop are redelivered instead.
   */
  private forwardsOriginal(error: unknown, signal: AbortSignal): boolean {
    if (isNotAttempted(error)) return false;
    return !this.setup.reportsFailures && !signal.aborted && kindOf(error, "retryable") !== "config";
  }

  /** Warns when requests start to fail, not for every batch. */
  private warnOnFailure(outcomes: readonly Outcome[] | undefined): void {
    const { log, discards, reportsFailures } = this.setup;
    const first = outcomes?.find((item) => item.type === "failed");
    if (!first || reportsFailures) {
      this.failing = false;
      return;
    }
    const count = outcomes!.filter((item) => item.type === "failed").length;
    const consequence = discards
      ? "the failures are discarded"
      : "the original messages are forwarded instead of replies";
    const text = `${count} request(s) failed, ${consequence}: ${describeError(first.error)}`;
    log[this.failing ? "debug" : "warn"](text);
    this.failing = true;
  }
}

/** Most servers do not return the trace context, so the trace of a request would end at its reply. */
function inTraceOf({ metadata }: Message, reply: Message): Message {
  const traceparent = metadata.get("traceparent");
  if (traceparent === undefined || reply.metadata.has("traceparent")) return reply;
  return reply.with({ metadata: { traceparent, tracestate: metadata.get("tracestate") } });
}

/** A message that was forwarded after a failed request must not be returned as a reply. */
function finalOutcome(requested: Outcome, forwarded: Outcome): Outcome {
  return requested.type === "failed" && forwarded.type === "replied" ? requested : forwarded;
}
