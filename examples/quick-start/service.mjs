import { createBridge } from "@mqb/bridge";
import file from "@mqb/file";

const bridge = createBridge({ plugins: [file] });
const route = bridge.route("greetings", {
  from: "examples/quick-start/orders.csv",
  handler: (message) => `Thank you, ${message.json().customer}!`,
  to: "-",
  exit_on_empty: true,
});
await route.start();
