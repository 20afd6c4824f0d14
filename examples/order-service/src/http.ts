import type { Bridge } from "@mqb/bridge";
import { registerMetrics } from "@mqb/prometheus";
import type { FastifyInstance } from "fastify";
import { Counter, collectDefaultMetrics, Registry } from "prom-client";
import * as z from "zod";
import type { Database } from "./database.ts";
import { newOrderSchema } from "./model.ts";
import { advanceOrder, placeOrder } from "./orders.ts";

interface ById {
  Params: { id: string };
}

export function addHttpRoutes(app: FastifyInstance, db: Database, bridge: Bridge): void {
  const metrics = new Registry();
  const ordersPlaced = new Counter({ name: "orders_placed_total", help: "Committed orders.", registers: [metrics] });
  collectDefaultMetrics({ register: metrics });
  registerMetrics(bridge, metrics);

  app.post("/orders", async (request, reply) => {
    const { data, error } = newOrderSchema.safeParse(request.body);
    if (error) return reply.code(400).send({ code: "INVALID_ORDER", message: z.prettifyError(error) });

    const order = await placeOrder(db, data);
    ordersPlaced.inc();
    return reply.code(201).send(order);
  });
  app.post<ById>("/orders/:id/pay", (request) => advanceOrder(db, request.params.id, "paid"));
  app.post<ById>("/orders/:id/ship", (request) => advanceOrder(db, request.params.id, "shipped"));

  app.get<ById>("/invoices/:id", async (request, reply) => {
    const invoice = await db.selectFrom("invoices").selectAll().where("id", "=", request.params.id).executeTakeFirst();
    return invoice ?? reply.code(404).send({ code: "NO_INVOICE", message: "there is no invoice yet" });
  });

  const quiet = { logLevel: "warn", config: { otel: false } } as const;
  app.get("/metrics", quiet, async (_request, reply) => reply.type(metrics.contentType).send(await metrics.metrics()));
  app.get("/health", quiet, (_request, reply) => {
    // Unlike an error's text, its code never contains data.
    const routes = bridge.status().map(({ name, state, healthy, errorCode }) => ({ name, state, healthy, errorCode }));
    return reply.code(routes.every((route) => route.healthy) ? 200 : 503).send({ routes });
  });
}
