// Opens a deduplication store in a process of its own, prints the result and keeps the store open.
import { codeOf, createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import plugin from "@mqb/dedup";

const deduplication = { store: `file://${process.argv[2]}`, ttl_seconds: 60 };
const route = createBridge({ registry: createRegistry([standard, plugin]) }).route("r", {
  input: { memory: { topic: "t" }, middlewares: [{ deduplication }] },
  output: { null: {} },
});
process.stdout.write(`${await route.start().then(() => "opened", codeOf)}\n`);
setInterval(() => {}, 60_000);
