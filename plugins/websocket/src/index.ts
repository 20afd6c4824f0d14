import { acquireClient, API_VERSION, defineEndpoint, definePlugin } from "@mqb/sdk";
import { check } from "./check.ts";
import { serverClient } from "./client.ts";
import { type WebSocketSettings, websocketSchema } from "./config.ts";
import { MESSAGE_TYPE } from "./convert.ts";
import { reservePath } from "./listener.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { input } from "./source.ts";
import { defineScheme } from "./uri.ts";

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
