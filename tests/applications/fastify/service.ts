import { uris } from "@mqb/config/uri";
import { type Bridge, createBridge, createRegistry } from "@mqb/core";
import { event, openSender, type Sender } from "@mqb/bridge";
import nats from "@mqb/nats";
import { registerMetrics } from "@mqb/prometheus";
import standard from "@mqb/standard";
import fastify, { type FastifyInstance } from "fastify";
import { collectDefaultMetrics, register } from "prom-client";
import * as z from "zod";

const order = z.object({ id: z.string() });

const handler = event(order, ({ id }, _message, { log }) => {
  log.info("order received", { order: id });
});

async function main(ordersUrl: string): Promise<void> {
  const app = fastify({ logger: true });
  const bridge = createBridge({ registry: createRegistry([standard, nats, uris]), log: app.log });

  const sender = await openSender(bridge, ordersUrl, { unreachable: "keep" });
  await bridge.route("orders", { from: ordersUrl, to: "null:" }, { handler, unreachable: "keep" }).start();

  app.post("/orders", async (request, reply) => {
    await sender.send(order.parse(request.body));
    return reply.code(202).send();
  });
  serveHealth(app, bridge);
  serveMetrics(app, bridge);

  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void shutDown(app, bridge, sender));
  await app.listen({ port: Number(process.env["PORT"] ?? 3000) });
}

async function shutDown(app: FastifyInstance, bridge: Bridge, sender: Sender): Promise<void> {
  await app.close();
  await bridge.stop();
  await sender.close();
}

function serveHealth(app: FastifyInstance, bridge: Bridge): void {
  app.get("/health", (_request, reply) => {
    const routes = bridge.status().map(({ name, state, healthy, errorCode }) => ({ name, state, healthy, errorCode }));
    return reply.code(routes.every((route) => route.healthy) ? 200 : 503).send(routes);
  });
}

function serveMetrics(app: FastifyInstance, bridge: Bridge): void {
  collectDefaultMetrics();
  registerMetrics(bridge, register);
  app.get("/metrics", async (_request, reply) => reply.type(register.contentType).send(await register.metrics()));
}

await main(process.env["ORDERS_URL"] ?? "nats://localhost:4222/orders.placed?stream=orders");
