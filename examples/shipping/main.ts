import { once } from "node:events";
import { createBridge, event } from "@mqb/bridge";
import kafka from "@mqb/kafka";
import { order, ship } from "./ship.ts";

const ORDERS = process.env["ORDERS_URL"] ?? "kafka://localhost:9092/orders";
const DEAD = `${ORDERS}.dead`;

const bridge = createBridge({ plugins: [kafka] });
const route = bridge.route("ship", { from: ORDERS, handler: event(order, ship), concurrency: 16, dead_letter: DEAD });
await route.start();

await bridge.send(`${ORDERS}?key=id`, { id: "a" });

await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM"), route.done]);
await bridge.stop();
if (route.status().state === "failed") process.exitCode = 1;
