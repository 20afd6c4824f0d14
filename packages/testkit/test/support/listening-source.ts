import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { Consumer } from "@mqb/core/plugin";
import type { Address } from "../../src/index.ts";
import type { Fault } from "./queue-connector.ts";

/** Makes the queue's source listen on a port, as an HTTP server does. */
export class ListeningSource {
  /** Whether `close` waits for clients to disconnect. */
  private readonly waitsForClients: boolean;
  private listener: Server | undefined;

  constructor(waitsForClients: boolean) {
    this.waitsForClients = waitsForClients;
  }

  readonly address = async (): Promise<Address> => {
    if (!this.listener!.listening) await once(this.listener!, "listening");
    return { host: "127.0.0.1", port: (this.listener!.address() as { port: number }).port };
  };

  readonly fault: Fault = {
    consumer: (inner): Consumer => {
      const clients = new Set<Socket>();
      const listener = createServer((socket) => {
        clients.add(socket);
        socket.on("error", () => {});
        socket.on("close", () => clients.delete(socket));
      }).listen(0, "127.0.0.1");
      this.listener = listener;
      const closed = once(listener, "close");
      return {
        receive: (max, signal) => inner.receive(max, signal),
        status: () => inner.status!(),
        close: async () => {
          listener.close();
          if (!this.waitsForClients) for (const client of clients) client.destroy();
          await closed;
          await inner.close();
        },
      };
    },
  };
}
