import { createBridge } from "@mqb/bridge";
import file from "@mqb/file";
import { price } from "./price.ts";

async function main(): Promise<void> {
  const bridge = createBridge({ plugins: [file] });
  const route = bridge.route("orders", {
    from: process.env["ORDERS"] ?? "orders.jsonl", // any URI of an installed connector
    handler: price,
    to: "out/totals.jsonl",
    dead_letter: "out/dead.jsonl",
    max_attempts: 3,
    exit_on_empty: process.argv.includes("--drain"),
  });

  // Stopping finishes the messages in flight, and then resolves route.done.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void bridge.stop());
  await route.start();
  const { outcome, accounting } = await route.done;
  console.log(`${outcome}: ${accounting.delivered} delivered, ${accounting.deadLettered} dead-lettered`);
  if (outcome === "failed") process.exitCode = 1;
}

void main();
