import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";

/**
 * Returns a loopback port that refuses connections until the caller listens on it.
 *
 * The port of a closed listener can be assigned to another process at once. This function leaves a connection in
 * TIME_WAIT, so for a minute Linux assigns the port neither to a listener on port 0 nor to an outgoing connection.
 */
export async function freePort(): Promise<number> {
  // The side that closes first enters TIME_WAIT.
  const server = createServer((socket) => socket.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(connect(port, "127.0.0.1").resume(), "close");
  await once(server.close(), "close");
  return port;
}
