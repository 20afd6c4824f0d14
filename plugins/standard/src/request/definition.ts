import {
  type CheckContext,
  type Diagnostic,
  defineEndpoint,
  isMap,
  kindOf,
  type OpenContext,
  type OutputCapabilities,
  type Publisher,
  ReconnectingPublisher,
} from "@mqb/sdk";
import { combineCapabilities, probeComposite } from "../structural/definition.ts";
import { type RequestSettings, requestSchema } from "./config.ts";
import { RequestPublisher } from "./publisher.ts";

export const request = defineEndpoint({
  description: "Sends each message as a request to one endpoint and forwards the reply to another",
  schema: requestSchema,
  effects: () => ({
    writes: { metadata: ["generated"] },
    hazard: {
      reason: "forwards a reply, which may differ on a replay",
      remedy: "use the lookup middleware for a query",
    },
  }),
  structural: true,
  output: { capabilities, open },
  probe: probeComposite,
  children: ({ to, forward_to: next }) => [
    { path: "to", side: "output", endpoint: to },
    { path: "forward_to", side: "output", endpoint: next },
  ],
  check,
});

/** Uses the capabilities of `forward_to`, which determines the outcome even if the request failed. */
function capabilities(_: RequestSettings, { children }: CheckContext): OutputCapabilities {
  const overall = combineCapabilities(children);
  const { confirms, replies } = combineCapabilities(children.filter((child) => child.path === "forward_to"));
  return { ...overall, confirms, replies };
}

async function open({ to, forward_to: next }: RequestSettings, context: OpenContext): Promise<Publisher> {
  const { route, clock, log, path } = context;
  const discards = isNull(next);
  const openTo = () => context.openPublisher(to, "to");
  const first = await openTo().catch((error: unknown) => {
    // If replies are discarded, the route starts even while the endpoint is unreachable.
    if (discards && kindOf(error, "connection") === "connection") return undefined;
    throw error;
  });
  const reconnecting = new ReconnectingPublisher(
    { open: openTo, path: `${path}.request.to`, route, clock, log },
    first,
  );
  try {
    const forward = await context.openPublisher(next, "forward_to");
    return new RequestPublisher({
      to: reconnecting,
      forward,
      discards,
      repliesToSender: context.declared?.replies ?? false,
      route,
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
  return [
    {
      level: "error",
      path: ["to"],
      code: "MQB_STANDARD_REQUEST_NEVER_REPLIES",
      message,
      hint: "name an endpoint that replies, or discard the replies with `forward_to: {}`",
    },
  ];
}
