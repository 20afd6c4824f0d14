import { checkTls } from "@mqb/net";
import { acquireClient, type CheckContext, type Diagnostic, defineEndpoint, isMqbError } from "@mqb/sdk";
import { listenAddress, targetOf } from "./address.ts";
import { serverClient } from "./client.ts";
import { type WebSocketSettings, websocketSchema } from "./config.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { openSource, source } from "./source/source.ts";

// The source is a server and the sink is a client, so they have no common client for `defineConnector`.
export const websocketEndpoint = defineEndpoint<WebSocketSettings>({
  description: "WebSocket: the input is a server that can reply to its clients, and the output is a client",
  schema: websocketSchema,
  input: { ...source, open: openSource },
  output: {
    ...sink,
    open: (config, context) => sink.open(config, context, () => acquireClient(serverClient, config, context)),
  },
  check,
  probe,
});

function check(settings: WebSocketSettings, { side }: CheckContext): readonly Diagnostic[] {
  try {
    return side === "output" ? checkTarget(settings) : checkAddress(settings);
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const { code, message, hint } = error;
    return [{ level: "error", path: ["url"], code, message, ...(hint === undefined ? {} : { hint }) }];
  }
}

function checkTarget({ url, tls }: WebSocketSettings): readonly Diagnostic[] {
  return checkTls(targetOf(url).secure ? { ...tls, required: true } : tls, ["tls"], "client");
}

function checkAddress({ url, tls, path }: WebSocketSettings): readonly Diagnostic[] {
  const address = listenAddress(url);
  const found = checkTls(address.secure ? { ...tls, required: true } : tls, ["tls"], "listener");
  if (address.path === undefined || path == null || path === "") return found;
  const twice: Diagnostic = {
    level: "error",
    path: ["path"],
    code: "MQB_WEBSOCKET_PATH_TWICE",
    message: `the address "${url}" has a path of its own in addition to \`path: ${path}\``,
    hint: "remove one of them",
  };
  return [...found, twice];
}
