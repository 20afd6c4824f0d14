import { once } from "node:events";
import { connect } from "node:net";
import { type ClientContext, errors, type MqbError } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type * as zeromq from "zeromq";
import { type Config, tcpAddress } from "./config.ts";

/** Each source and sink creates its own socket, so the client is only the library. */
export type Client = typeof zeromq;

/** @throws A `config` error if the native library cannot be loaded, because reconnecting would not help. */
export async function loadLibrary(): Promise<Client> {
  try {
    return await import("zeromq");
  } catch (cause) {
    const hint = "install zeromq, and mark it as external if you bundle the application";
    throw errors.INVALID_CONFIG({ target: "zeromq", reason: "its native library cannot be loaded" }, { cause, hint });
  }
}

/** Binds or connects a socket, and closes it if that fails. Connecting succeeds even if there is no peer yet. */
export async function attach(socket: zeromq.Socket, config: Config): Promise<void> {
  const address = tcpAddress(config.url);
  const url = address ? config.url.replace(/\/$/, "") : config.url;
  try {
    socket.ipv6 = address?.host.includes(":") ?? false;
    // Detects an unreachable host within a minute, also under backpressure.
    socket.tcpKeepalive = 1;
    socket.tcpKeepaliveIdle = 30;
    socket.tcpKeepaliveInterval = 10;
    socket.tcpKeepaliveCount = 3;
    if (config.heartbeat_timeout_ms) {
      socket.heartbeatInterval = Math.floor(config.heartbeat_timeout_ms / 3);
      socket.heartbeatTimeout = config.heartbeat_timeout_ms;
    }
    // libzmq binds to interfaces and addresses, not to host names.
    if (config.bind) await socket.bind(url.replace("tcp://localhost:", "tcp://127.0.0.1:"));
    else socket.connect(url);
  } catch (error) {
    socket.close();
    throw error;
  }
}

/** Closes a socket. libzmq sends its queue and releases its address in the background; this resolves after both. */
export function destroy(socket: zeromq.Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.events.on("end", () => resolve());
    socket.close();
  });
}

/** Whether a send or receive timed out, or its socket was closed. */
export function wouldBlock(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "EAGAIN";
}

export function classify(cause: unknown, target: string): MqbError | undefined {
  switch ((cause as NodeJS.ErrnoException | undefined)?.code) {
    case "EADDRINUSE":
      return errors.UNAVAILABLE({ target }, { cause, hint: "use another port; only one side can have bind: true" });
    case "EINVAL":
    case "ENODEV":
    case "EPROTONOSUPPORT":
      return errors.INVALID_URL({ target }, { cause, hint: "with bind: true, use * or a local IP address" });
    default:
      return undefined;
  }
}

/** Opens a plain connection, because a peer would start to send messages to a ZeroMQ socket. */
export async function probe(context: ProbeContext & ClientContext<Config, Client>): Promise<ProbeResult[]> {
  const { url, bind } = context.config;
  if (bind || url.startsWith("inproc:")) return [];
  const socket = connect({ ...(tcpAddress(url) ?? { path: url.slice("ipc://".length) }), signal: context.signal });
  try {
    await once(socket, "connect");
    return [{ check: "peer", ok: true, detail: `${url} accepts connections` }];
  } finally {
    socket.destroy();
  }
}
