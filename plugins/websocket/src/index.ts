import { formatAddress } from "@mqb/net";
import { API_VERSION, acquireClient, defineEndpoint, definePlugin, type SchemeDefinition } from "@mqb/sdk";
import { isClientSource, listenAddress, REMOTE_URL } from "./address.ts";
import { check, probe } from "./check.ts";
import { serverClient } from "./client.ts";
import { type WebSocketConfig, type WebSocketSettings, websocketSchema } from "./config.ts";
import { MESSAGE_TYPE } from "./convert.ts";
import { reservePath } from "./listener.ts";
import { sink } from "./sink.ts";
import { input } from "./source.ts";

export type { WebSocketConfig } from "./config.ts";

// `defineConnector` expects one kind of client, but an input can be a server.
const websocket = defineEndpoint<WebSocketSettings>({
  description: "WebSocket: the input is a server or a client and can reply; the output is a client",
  schema: websocketSchema,
  input,
  output: {
    ...sink,
    open: (config, context) => sink.open(config, context, () => acquireClient(serverClient, config, context)),
  },
  check,
  reserve: reservePath,
  probe,
});

export default definePlugin({
  name: "@mqb/websocket",
  apiVersion: API_VERSION,
  endpoints: { websocket },
  controlMetadata: [{ key: MESSAGE_TYPE, effect: "selects a text or binary frame", hostileValue: "binary" }],
  schemes: { ws: defineScheme("ws"), wss: defineScheme("wss") },
});

/** `ws://host:port/path` names a server to connect to, or the address and path of a listening input. */
function defineScheme(scheme: "ws" | "wss"): SchemeDefinition {
  return {
    endpoint: "websocket",
    driverParams: "url",
    config({ body, params }, side) {
      const url = `${scheme}:${body}`;
      if (side === "output" || REMOTE_URL.test(url) || params.some(([name]) => name === "connect")) return { url };
      const { path, ...address } = listenAddress(url);
      return { url: (scheme === "wss" ? "wss://" : "") + formatAddress(address), ...(path && { path }) };
    },
    uri(config, side) {
      const { url, path, connect } = config as Partial<WebSocketConfig>;
      if (side === "output" || typeof url !== "string" || isClientSource({ url, connect })) return undefined;
      const body = `//${url.replace(/^wss?:\/\//i, "")}`;
      if (/^wss:/i.test(url) !== (scheme === "wss") || REMOTE_URL.test(`${scheme}:${body}`)) return undefined;
      const suffix = typeof path === "string" && path.startsWith("/") && !/[?#|$%]/.test(path) ? path : "";
      return { scheme, body: body + suffix, params: [] };
    },
  };
}
