import { uris } from "@mqb/config/uri";
import { type Bridge, createBridge, createRegistry } from "@mqb/core";
import { openSender } from "@mqb/bridge";
import kafka from "@mqb/kafka";
import nats from "@mqb/nats";
import otel from "@mqb/otel";
import postgres from "@mqb/postgres";
import sled from "@mqb/sled";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import type { FastifyBaseLogger } from "fastify";
import { config } from "./config.ts";
import { eventEndpoints, priceEndpoints } from "./endpoints.ts";
import { createInvoiceHandler, quotePrice } from "./handlers.ts";

interface Messaging {
  readonly bridge: Bridge;
  stop(): Promise<void>;
}

/** Starts the three routes. With `unreachable: "keep"`, the service takes orders even if a broker is down at startup. */
export async function startMessaging(log: FastifyBaseLogger): Promise<Messaging> {
  const registry = createRegistry([standard, uris, otel, sqlite, sled, postgres, kafka, nats]);
  const bridge = createBridge({ registry, log });
  const events = eventEndpoints();
  const prices = priceEndpoints();

  const relay = bridge.route(
    "relay",
    {
      from: { uri: config.DATABASE_URL, table: "outbox", outbox_order: "id" },
      steps: ["otel"],
      to: events.target,
    },
    { unreachable: "keep" },
  );

  const responder = bridge.route(
    "prices",
    { from: prices.source, steps: ["otel"], to: { response: {} } },
    { handler: quotePrice, handlerConcurrency: 32, handlerTimeoutMs: 1000, unreachable: "keep" },
  );

  const priceSender = await openSender(
    bridge,
    { ...prices.target, middlewares: [{ otel: {} }] },
    { unreachable: "keep" },
  );
  const invoices = bridge.route(
    "invoices",
    {
      from: events.source,
      steps: ["otel"],
      to: { uri: config.DATABASE_URL, table: "invoices", key: "id" },
      dead_letter: { uri: config.DATABASE_URL, table: "dead_letters" },
    },
    {
      handler: createInvoiceHandler(priceSender),
      // Up to 32 orders at a time, but the events of one order in sequence.
      handlerConcurrency: 32,
      handlerKey: (message) => message.metadata.get("order_id"),
      handlerTimeoutMs: 5000,
      unreachable: "keep",
    },
  );

  // The relay creates the topic that the last route reads.
  await Promise.all([relay.start(), responder.start()]);
  await invoices.start();

  return {
    bridge,
    async stop() {
      // Invoices in flight still need their prices, so the responder stops last.
      await Promise.all([relay.stop(), invoices.stop()]);
      await priceSender.close();
      await responder.stop();
    },
  };
}
