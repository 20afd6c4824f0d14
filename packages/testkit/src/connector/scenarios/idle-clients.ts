import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, listens, requires } from "../requirements.ts";

export const idleClients: readonly ConnectorScenario[] = [
  {
    name: "idle clients and partial requests do not delay closing a listening source",
    skipReason: requires(input, listens),
    async run(lab) {
      const consumer = await lab.consumer();
      const clients = [await connectClient(lab), await connectClient(lab)];
      try {
        clients[1]!.write("GET / HTT");
        await lab.withTimeout(consumer.close(), "closing with open connections");
        for (const socket of clients) {
          if (!socket.closed) await lab.withTimeout(once(socket, "close"), "the end of the clients' connections");
        }
      } finally {
        for (const socket of clients) socket.destroy();
      }
    },
  },
];

async function connectClient(lab: ConnectorLab): Promise<Socket> {
  const socket = connect(await lab.tested.fixture.listenAddress!(lab.target));
  socket.on("error", () => {});
  socket.resume();
  await lab.withTimeout(once(socket, "connect"), "connecting to the source");
  return socket;
}
