import { once } from "node:events";
import { createServer } from "node:net";
import { describeError, type ProbeContext, type ProbeResult, probeClient } from "@mqb/sdk";
import { isClientSource, listenAddress, listenTarget, serverUrl } from "./address.ts";
import { serverClient } from "./client.ts";
import type { WebSocketSettings } from "./config.ts";

/** Checks that a listener's address is free, or that a server accepts WebSocket clients. */
export async function probe(settings: WebSocketSettings, context: ProbeContext): Promise<readonly ProbeResult[]> {
  if (context.side === "input" && !isClientSource(settings)) return [await probeAddress(settings)];
  const identity = `websocket ${serverUrl(settings.url).text.replace(/^wss?:\/\//, "")}`;
  return (await probeClient(serverClient, settings, context)).map((result) => ({ ...result, identity }));
}

async function probeAddress(settings: WebSocketSettings): Promise<ProbeResult> {
  const { host, port } = listenAddress(settings.url);
  const target = listenTarget(settings);
  const identity = `websocket ${target}`;
  const server = createServer();
  try {
    server.listen({ port, exclusive: true, ...(host === "" ? {} : { host }) });
    await once(server, "listening");
    server.close();
    return { check: "free", ok: true, detail: `${target} is available`, identity };
  } catch (error) {
    const hint = "use another port; this is expected while the route itself is running";
    return { check: "free", ok: false, detail: `${target}: ${describeError(error)}`, hint, identity };
  }
}
