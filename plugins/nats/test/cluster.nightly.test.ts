import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { Endpoints } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { RawClient } from "./raw-client.ts";

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}

it.skipIf(!hasBinary)(
  "creates a stream with stream_replicas on a cluster, and warns without it",
  { timeout: 180_000 },
  async () => {
    const ports = await freePorts(3);
    const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`).join();
    let url = "";
    for (const port of ports) {
      const cluster = `cluster { name: c, listen: "127.0.0.1:${port}", routes: [${routes}] }`;
      const server = await PrivateServer.start(`server_name: n${port}\njetstream { store_dir: @STORE@ }\n${cluster}`);
      onTestFinished(() => server[Symbol.asyncDispose]());
      url = server.url;
    }
    await using client = await RawClient.to(url);
    await using endpoints = new Endpoints();
    const create = (stream: string, options = {}) =>
      vi.waitFor(() => endpoints.output({ url, stream, subject: `${stream}.a`, ...options }), {
        timeout: 60_000,
        interval: 500,
      });
    const warnings = () => JSON.stringify(endpoints.context.log.entries);
    await create("three", { stream_replicas: 3 });
    expect(await client.api("STREAM.INFO.three")).toMatchObject({ config: { num_replicas: 3 } });
    expect(warnings()).not.toContain("one replica");
    await create("one");
    expect(warnings()).toContain("created the stream one with one replica");
  },
);
