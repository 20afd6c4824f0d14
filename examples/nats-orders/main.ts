import { createBridge } from "@mqb/bridge";
import file from "@mqb/file";
import nats from "@mqb/nats";

const url = process.env["NATS_URL"] ?? "nats://127.0.0.1:4222";
const bridge = createBridge({ plugins: [file, nats] });

// The stream is created if it is missing. Beyond its limit it discards the oldest messages.
const orders = { url, stream: "example_orders", subject: "example_orders.new" };
const publish = bridge.route("publish", {
  exit_on_empty: true,
  input: { file: { path: "orders.jsonl", format: "raw" } },
  output: { nats: { ...orders, stream_max_messages: 10_000 } },
});
await publish.start();
console.log(`${(await publish.done).accounting.delivered} orders are in the stream`);

// A responder on core NATS, which stores nothing.
const prices = { url, subject: "example.prices", no_jetstream: true };
const responder = bridge.route("responder", {
  input: { nats: { ...prices, stream: "prices" } },
  handler(request) {
    const { item, count } = request.json() as { readonly item: string; readonly count: number };
    return { item, cents: count * item.length * 10 };
  },
  output: { response: {} },
});
await responder.start();

// Each order becomes a request, and is acknowledged when its reply is in the file.
const price = bridge.route("price", {
  exit_on_empty: true,
  concurrency: 1,
  input: { nats: orders },
  output: {
    request: {
      to: { nats: { ...prices, request_reply: true } },
      forward_to: { file: { path: "out/prices.jsonl", format: "raw" } },
    },
  },
});
await price.start();
console.log(`${(await price.done).accounting.delivered} orders have a price`);
await bridge.stop();
