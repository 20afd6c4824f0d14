import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { readTls, tlsFailure } from "@mqb/net";
import { type ClientDefinition, type ConnectContext, errors, type MqbError } from "@mqb/sdk";
import type { WebSocket } from "ws";
import { shownUrl, targetOf } from "./address.ts";
import type { WebSocketSettings } from "./config.ts";

const HANDSHAKE_TIMEOUT_MS = 10_000;
/** A sink expects no messages, but must read to receive pongs and the close frame. */
const MAX_INCOMING_BYTES = 16 * 1024 * 1024;
const NORMAL_CLOSURE = 1000;

/** A connection to a WebSocket server. */
export interface ServerConnection {
  readonly socket: WebSocket;
  /** The underlying TCP or TLS socket. */
  readonly stream: Duplex;
  readonly fail: ConnectContext["fail"];
}

/** The client of a sink. */
export const serverClient: ClientDefinition<WebSocketSettings, ServerConnection> = {
  name: "websocket",
  target: ({ url }) => targetOf(url).text,
  client: {
    connect,
    async close({ socket }) {
      if (socket.readyState === socket.CLOSED) return;
      socket.close(NORMAL_CLOSURE);
      await once(socket, "close");
    },
    destroy: ({ socket }) => socket.terminate(),
  },
};

async function connect({ url, tls }: WebSocketSettings, context: ConnectContext): Promise<ServerConnection> {
  const { baseDir, path, signal, target, fail } = context;
  const { secure, host } = targetOf(url);
  if (tls?.required && !secure)
    throw errors.INVALID_URL({ target, reason: "tls.required is set, and ws:// is not TLS" }, { hint: "write wss://" });
  const location = { baseDir, path: `${path}.websocket.tls`, role: "client" } as const;
  const material = secure ? await readTls({ ...tls, required: true }, location) : undefined;
  const { WebSocket } = await import("ws");
  const socket = new WebSocket(url, {
    perMessageDeflate: false,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    maxPayload: MAX_INCOMING_BYTES,
    ...material,
  });
  let stream: Duplex | undefined;
  let rejection: MqbError | undefined;
  socket.on("error", fail);
  socket.on("upgrade", (response) => (stream = response.socket));
  socket.on("unexpected-response", (_, response) => {
    rejection = handshakeError(target, response);
    socket.terminate();
  });
  try {
    await once(socket, "open", { signal });
  } catch (error) {
    socket.terminate();
    throw rejection ?? tlsFailure(error, host, tls) ?? error;
  }
  socket.on("close", (code, text) => {
    const reason = `it was closed with code ${code}${text.length > 0 ? ` (${text.toString()})` : ""}`;
    fail(errors.CONNECTION_LOST({ target, reason }));
  });
  return { socket, stream: stream!, fail };
}

function handshakeError(target: string, { statusCode: status = 0, headers }: IncomingMessage): MqbError {
  const reason = `the handshake failed with HTTP ${status}`;
  if (status === 401 || status === 403)
    return errors.AUTH_FAILED({ target, reason }, { hint: "put the credentials in the url: ws://user:password@host" });
  if (status >= 300 && status < 400 && headers.location !== undefined) {
    const hint = "redirects are not followed: use the new location as the url";
    return errors.INVALID_URL({ target, reason: `${reason}, a redirect to ${shownUrl(headers.location)}` }, { hint });
  }
  return errors.CONNECT_FAILED({ target, reason }, { hint: "check that the url's path is a WebSocket endpoint" });
}
