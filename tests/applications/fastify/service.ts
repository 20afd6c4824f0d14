import { type Bridge, createBridge, event } from "@mqb/bridge";
import nats from "@mqb/nats";
import { registerMetrics } from "@mqb/prometheus";
import fastify, { type FastifyInstance } from "fastify";
import { collectDefaultMetrics, register } from "prom-client";
import * as z from "zod";

const order = z.object({ id: z.string() });

const handler = event(order, ({ id }, _message, { log }) => {
  log.info("order received", { order: id });
});

async function main(ordersUrl: string): Promise<void> {
  const app = fastify({ logger: true });
  const bridge = createBridge({ plugins: [nats], log: app.log });

  await bridge.route("orders", { from: ordersUrl, handler }, { unreachable: "keep" }).start();

  app.post("/orders", async (request, reply) => {
    await bridge.send(ordersUrl, order.parse(request.body));
    return reply.code(202).send();
  });
  serveHealth(app, bridge);
  serveMetrics(app, bridge);

  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void shutDown(app, bridge));
  await app.listen({ port: Number(process.env["PORT"] ?? 3000) });
}

async function shutDown(app: FastifyInstance, bridge: Bridge): Promise<void> {
  await app.close();
  await bridge.stop();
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
