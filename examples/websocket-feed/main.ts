import { createBridge } from "@mqb/bridge";
import file from "@mqb/file";
import websocket from "@mqb/websocket";

const bridge = createBridge({ plugins: [file, websocket] });

// Clients connect to /prices and send one price per frame.
const frames: string[] = [];
const listener = bridge.route("listener", {
  batch_size: 1,
  input: { websocket: { url: "127.0.0.1:0", path: "/prices" } },
  handler(message) {
    frames.push(`${message.metadata.get("ws_message_type")} on ${message.metadata.get("ws_path")}`);
    if (frames.length === 4) stopped.resolve();
    return message;
  },
  output: { file: { path: "out/prices.jsonl", format: "raw" } },
});
const stopped = resolvable();
await listener.start();
const address = String(listener.status().input!.details!["bound_addr"]);

const feed = bridge.route("feed", {
  exit_on_empty: true,
  input: { file: { path: "prices.jsonl", format: "raw" } },
  output: { websocket: { url: `ws://${address}/prices` } },
});
await feed.start();
console.log(`the feed has ${(await feed.done).outcome}`);
await stopped.promise;
await bridge.stop();
for (const text of frames) console.log(text);

function resolvable(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => {};
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}
