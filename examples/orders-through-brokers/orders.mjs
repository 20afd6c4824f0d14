// Writes the demo's orders, or checks that the JSON lines hold exactly the same rows.
import { deepStrictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { writeOrders } from "../../scripts/demo/orders.mjs";

const quote = (field) => (/[",\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field);

if (process.argv[2] === "write") {
  // By default Mosquitto queues at most 1,000 messages for a subscriber.
  writeOrders("out/orders.csv", 1000);
} else {
  const lines = readFileSync("out/orders.jsonl", "utf8").trimEnd().split("\n");
  const orders = lines.map((line) => JSON.parse(line));
  const rows = [Object.keys(orders[0]), ...orders.map((order) => Object.values(order))];
  const csv = rows.map((row) => `${row.map(quote).join(",")}\n`).join("");
  deepStrictEqual(csv, readFileSync("out/orders.csv", "utf8"));
  console.log(`${orders.length} orders arrived unchanged and in order`);
}
