import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import { openCapture } from "./capture.ts";
import { createSlotDatabase, type SlotDatabase } from "./slots.ts";

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
  await db.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t");
});
afterEach(() => db.drop());

/** A proxy that can withhold the server's responses. */
async function pausableProxy(
  url: string,
): Promise<{ readonly url: string; hold(isPaused: boolean): void; close(): void }> {
  const { hostname, port } = new URL(url);
  const upstreams = new Set<Socket>();
  const server = createServer((client) => {
    const upstream = connect(Number(port), hostname);
    for (const socket of [client, upstream]) socket.on("error", () => {});
    client.pipe(upstream).pipe(client);
    client.on("close", () => upstream.destroy());
    upstream.on("close", () => {
      upstreams.delete(upstream);
      client.destroy();
    });
    upstreams.add(upstream);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const proxied = new URL(url);
  proxied.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url: proxied.href,
    hold: (isPaused) => {
      for (const upstream of upstreams)
        if (isPaused) upstream.pause();
        else upstream.resume();
    },
    close: () => {
      for (const upstream of upstreams) upstream.destroy();
      server.close();
    },
  };
}

it("disconnects an unresponsive server", async () => {
  const proxy = await pausableProxy(db.url);
  const capture = await openCapture({ url: proxy.url, publication: "p", slot_name: db.slot, status_interval_ms: 1 });
  proxy.hold(true);
  await expect(
    (async () => {
      for (;;) await (await capture.receive()).commit();
    })(),
  ).rejects.toMatchObject({ code: "MQB_TIMEOUT", kind: "connection" });
  await capture.close();
  proxy.close();
});

it("warns if an unresponsive server may not have dropped a temporary slot", async () => {
  const proxy = await pausableProxy(db.url);
  const capture = await openCapture({ url: proxy.url, publication: "p", slot_name: db.slot, temporary_slot: true });
  proxy.hold(true);
  await capture.close();
  expect(capture.log.text()).toContain(`SELECT pg_drop_replication_slot('${db.slot}')`);
  proxy.close();
});
