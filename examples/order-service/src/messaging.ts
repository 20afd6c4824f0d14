import { type Bridge, createBridge } from "@mqb/bridge";
import kafka from "@mqb/kafka";
import nats from "@mqb/nats";
import otel from "@mqb/otel";
import postgres from "@mqb/postgres";
import sled from "@mqb/sled";
import sqlite from "@mqb/sqlite";
import type { FastifyBaseLogger } from "fastify";
import { config } from "./config.ts";
import { events, prices } from "./endpoints.ts";
import { createInvoiceHandler, quotePrice } from "./handlers.ts";

interface Messaging {
  readonly bridge: Bridge;
  stop(): Promise<void>;
}

/** Starts the three routes. With `unreachable: "keep"`, the service takes orders even if a broker is down at startup. */
export async function startMessaging(log: FastifyBaseLogger): Promise<Messaging> {
  const bridge = createBridge({ plugins: [otel, sqlite, sled, postgres, kafka, nats], log });
  const options = { unreachable: "keep" } as const;

  const relay = bridge.route(
    "relay",
    {
      from: { uri: config.DATABASE_URL, table: "outbox", outbox_order: "id" },
      steps: ["otel"],
      to: events.target,
    },
    options,
  );

  const responder = bridge.route(
    "prices",
    {
      from: prices.source,
      steps: ["otel"],
      handler: { run: quotePrice, timeout_ms: 1000 },
      concurrency: 32,
      to: { response: {} },
    },
    options,
  );

  const invoices = bridge.route(
    "invoices",
    {
      from: events.source,
      steps: ["otel"],
      // Up to 32 orders at a time, but the events of one order in sequence.
      // Kafka's record key would do that by default, but the queue on disk has none.
      handler: { run: createInvoiceHandler(bridge), key: "id", timeout_ms: 5000 },
      concurrency: 32,
      to: { uri: config.DATABASE_URL, table: "invoices", key: "id" },
      dead_letter: { uri: config.DATABASE_URL, table: "dead_letters" },
    },
    options,
  );

  // The relay creates the topic that the last route reads.
  await Promise.all([relay.start(), responder.start()]);
  await invoices.start();

  return {
    bridge,
    async stop() {
      // Invoices in flight still need their prices, so the responder stops last.
      await Promise.all([relay.stop(), invoices.stop()]);
      await bridge.stop();
    },
  };
}
