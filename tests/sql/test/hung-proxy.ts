import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

interface Link {
  readonly client: Socket;
  readonly server: Socket;
  isSilent: boolean;
}

interface Trigger {
  /** What one connection must send, in this order. The last match starts the silence. */
  readonly patterns: readonly RegExp[];
  /** The server still receives the last match, and only its response is lost. */
  readonly isForwarded?: boolean;
}

/**
 * A proxy that goes silent at a chosen statement. Unlike `FaultProxy`, it then neither reads from the server nor ever
 * disconnects from it, so the abandoned sessions keep their locks.
 */
export async function hungProxy(serverUrl: string) {
  const url = new URL(serverUrl);
  const target = { host: url.hostname, port: Number(url.port), noDelay: true };
  const links: Link[] = [];
  let trigger: Trigger | undefined;
  let silences = 0;
  const silence = (): void => {
    silences++;
    trigger = undefined;
    for (const link of links) {
      link.isSilent = true;
      link.server.unpipe().pause();
    }
  };
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = connect(target);
    const link = { client, server, isSilent: false };
    let matched = 0;
    links.push(link);
    server.on("error", () => link.isSilent || client.destroy()).pipe(client);
    for (const event of ["end", "error"]) client.on(event, () => link.isSilent || server.end());
    client.on("data", (chunk: Buffer) => {
      if (link.isSilent) return;
      if (trigger?.patterns[matched]?.test(chunk.toString("latin1"))) matched++;
      const isLast = matched === trigger?.patterns.length;
      if (!isLast || trigger?.isForwarded) server.write(chunk);
      if (isLast) silence();
    });
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    listener.close();
    for (const socket of links.flatMap(({ client, server }) => [client, server])) socket.destroy();
  });
  url.host = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  return {
    url: url.href,
    accepted: () => links.length,
    silences: () => silences,
    silence,
    silenceAt: (at: Trigger) => void (trigger = at),
  };
}
