import { createBridge, createRegistry } from "@mqb/core";
import http from "@mqb/http";
import standard from "@mqb/standard";
import plugin from "@mqb/websocket";

// Replies slowly over HTTP and WebSocket. After SIGTERM, the process exits once no handle is open.
const bridge = createBridge({ registry: createRegistry([plugin, http, standard]) });
const output = { response: {}, middlewares: [{ delay: { delay_ms: 100 } }] };
const url = "127.0.0.1:0";
const handler = (message) => {
  console.log(`received ${message.text()}`);
  return message;
};
const routes = [
  bridge.route("ws", { input: { websocket: { url } }, output, handler }),
  bridge.route("http", { input: { http: { url } }, output, handler }),
];
process.once("SIGTERM", () => {
  for (const route of routes) void route.stop();
});
await Promise.all(routes.map((route) => route.start()));
const [ws, web] = routes.map((route) => String(route.status().input?.details?.["bound_addr"]));
console.log(`serving ${ws} ${web}`);
