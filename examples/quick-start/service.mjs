import { createBridge, createRegistry, Message } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";

const bridge = createBridge({ registry: createRegistry([standard, file]) });
const route = bridge.route(
  "greetings",
  {
    exit_on_empty: true,
    input: { file: { path: "examples/quick-start/orders.csv", format: "csv" } },
    output: { file: { path: "/dev/stdout", format: "raw" }, middlewares: [{ retry: {} }] },
  },
  { handler: (message) => new Message(`Thank you, ${message.json().customer}!`) },
);

process.once("SIGTERM", () => void bridge.stop()); // finishes the messages in flight
await route.start();
const { outcome, accounting } = await route.done;
console.error(`${outcome}: ${accounting.delivered} messages delivered`);
