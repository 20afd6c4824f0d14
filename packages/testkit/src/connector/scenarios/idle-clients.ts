import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, listens, unless } from "../skip-reasons.ts";

export const idleClients: readonly ConnectorScenario[] = [
  {
    name: "idle clients and partial requests do not delay closing a listening source",
    skipReason: unless(input, listens),
    async run(lab) {
      const consumer = await lab.consumer();
      const clients = [await client(lab), await client(lab)];
      try {
        clients[1]!.write("GET / HTT");
        await lab.withTimeout(consumer.close(), "closing with open connections");
        for (const one of clients) {
          if (!one.closed) await lab.withTimeout(once(one, "close"), "the end of the clients' connections");
        }
      } finally {
        for (const one of clients) one.destroy();
      }
    },
  },
];

async function client(lab: ConnectorLab): Promise<Socket> {
  const socket = connect(await lab.tested.fixture.listenAddress!(lab.target));
  socket.on("error", () => {});
  socket.resume();
  await lab.withTimeout(once(socket, "connect"), "connecting to the source");
  return socket;
}
