import { createBridge, createRegistry } from "@mqb/core";
import shelf from "./author.ts";

const bridge = createBridge({ registry: createRegistry([shelf]) });
const route = bridge.route("upper", {
  input: { shelf: { topic: "letters" } },
  handler: (message) => message.text().toUpperCase(),
  output: { shelf: { topic: "capitals" } },
  exit_on_empty: true,
});
await route.start();
const { outcome, accounting } = await route.done;
console.log(outcome, accounting.delivered); // completed 3
