import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { HttpClient } from "@mqb/net/http-client";
import { eventually, FaultProxy, fakeContext, texts } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { never, output } from "./support.ts";

it("reopens a silent stream from its cursor, and fails if the server stays silent", async () => {
  const server = createServer(({ headers }, response) => {
    const id = Number(headers["last-event-id"] ?? 0) + 1;
    response.write(`id: ${id}\ndata: event ${id}\n\n`);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  const { schema, input } = plugin.endpoints!["http_bulk"]!;
  const written = { url: `http://127.0.0.1:${proxy.address.port}`, read: { path: "/", stream: "sse" } };
  const { value } = (await schema["~standard"].validate(written)) as { value: never };
  const context = fakeContext({ side: "input" });
  const consumer = await input!.open(value, context);
  onTestFinished(() => consumer.close());
  const receive = async () => texts((await consumer.receive(1, never)).batch);
  expect(await receive()).toEqual(["event 1"]);

  proxy.abandon();
  const second = receive();
  await context.clock.advance(60_000);
  expect(await second).toEqual(["event 2"]);

  proxy.abandon({ includingNew: true });
  const failing = expect(receive()).rejects.toMatchObject({ code: "MQB_TIMEOUT" });
  await context.clock.advance(60_000);
  await eventually(() => context.clock.pending > 0, "the next request");
  await context.clock.advance(60_000);
  await failing;
});

it("waits 300 seconds for a response by default, as mq-bridge does", async () => {
  const open = vi.spyOn(HttpClient, "open");
  onTestFinished(() => open.mockRestore());
  await output("http_bulk", { url: "http://127.0.0.1:9", upsert: { path: "/" } });
  expect(open.mock.calls[0]![0].timeoutMs).toBe(300_000);
});
