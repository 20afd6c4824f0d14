import { uris } from "@mqb/config/uri";
import { createBridge, createRegistry, Message } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";

const bridge = createBridge({ registry: createRegistry([standard, file, uris]) });
const route = bridge.route(
  "greetings",
  { from: "examples/quick-start/orders.csv", to: "-", exit_on_empty: true },
  { handler: (message) => new Message(`Thank you, ${message.json().customer}!`) },
);
await route.start();
