import { formatAddress } from "@mqb/net";
import type { SchemeDefinition } from "@mqb/sdk";
import { isClientSource, listenAddress, REMOTE_URL } from "./address.ts";
import type { WebSocketConfig } from "./config.ts";

/** `ws://host:port/path` names a server to connect to, or the address and path of a listening input. */
export function defineScheme(scheme: "ws" | "wss"): SchemeDefinition {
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
