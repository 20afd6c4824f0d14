import { formatAddress } from "@mqb/net";
import { expandHeaderParams } from "@mqb/net/unstable";
import {
  API_VERSION,
  defineEndpoint,
  definePlugin,
  type EndpointUri,
  errors,
  type SchemeDefinition,
  type Side,
} from "@mqb/sdk";
import { httpAddressOf } from "@mqb/sdk/commands";
import { acquireClient } from "@mqb/sdk/unstable";
import { listenAddress, REMOTE_URL } from "./address.ts";
import { check, probe } from "./check.ts";
import { serverClient } from "./client.ts";
import { type WebSocketSettings, websocketSchema } from "./config.ts";
import { MESSAGE_TYPE } from "./convert.ts";
import { copy, WILDCARD } from "./copy.ts";
import { reservePath } from "./listener.ts";
import { sink } from "./sink.ts";
import { input } from "./source.ts";

export type { WebSocketConfig } from "./config.ts";

// `defineConnector` expects one kind of client, but an input can be a server.
const websocket = defineEndpoint<WebSocketSettings>({
  description: "WebSocket: a source is a server or a client and can reply; a target is a client",
  schema: websocketSchema,
  input,
  output: {
    ...sink,
    open: (config, context) => sink.open(config, context, () => acquireClient(serverClient, config, context)),
  },
  check,
  reserve: reservePath,
  commands: {
    identity: ({ url }) => httpAddressOf(url),
    restartWarning: () =>
      "a WebSocket retains no messages, so the route misses those that are sent while it is stopped; only the sender can repeat them",
    copy,
    examples: [
      {
        description: "Subscribe to a server's feed",
        command: 'mqb copy \'ws://127.0.0.1:9000/feed?first_message={"subscribe":"EURUSD"}\' - --limit 1',
      },
      { description: "Print what clients send", command: "mqb copy ws://0.0.0.0:9000/orders -" },
      { description: "Send each line", command: "mqb copy orders.jsonl ws://127.0.0.1:9000/orders" },
    ],
    probe,
  },
});

export default definePlugin({
  name: "@mqb/websocket",
  apiVersion: API_VERSION,
  endpoints: { websocket },
  controlMetadata: [{ key: MESSAGE_TYPE, effect: "selects a text or binary frame", hostileValue: "binary" }],
  schemes: { ws: defineScheme("ws"), wss: defineScheme("wss") },
});

/** `ws://host:port/path` names a server to connect to, or the address and path of a listening input, which has no query. */
function defineScheme(scheme: "ws" | "wss"): SchemeDefinition {
  const isClient = ({ body, params }: EndpointUri, side: Side): boolean =>
    side === "output" ||
    REMOTE_URL.test(`${scheme}:${body}`) ||
    params.some(
      ([name]) =>
        name === "connect" || (!WILDCARD.test(body) && !Object.hasOwn(websocketSchema.shape, name.split(".")[0]!)),
    );
  return {
    endpoint: "websocket",
    driverParams: "url",
    rewrite(uri) {
      rejectMessageParams(uri);
      return { ...uri, params: expandHeaderParams(uri.params) };
    },
    driverParamNames: (uri, side) => (isClient(uri, side) ? undefined : []),
    config(uri, side) {
      const url = `${scheme}:${uri.body}`;
      if (isClient(uri, side)) return { url };
      const { path, ...address } = listenAddress(url);
      return { url: (scheme === "wss" ? "wss://" : "") + formatAddress(address), ...(path && { path }) };
    },
  };
}

/** A server ignores a subscription request in its URL, so the route would receive nothing. */
function rejectMessageParams({ params }: EndpointUri): void {
  for (const [name, value] of params) {
    if (!/^(?:subscribe|send|message|init|on_?open)$/.test(name) || !/^[{[]/.test(value)) continue;
    throw errors.INVALID_CONFIG(
      { target: "websocket", reason: `"${name}" is not an option` },
      {
        hint: "send a message after connecting with first_message; to pass the parameter to the server, put it in url",
      },
    );
  }
}
