import {
  command,
  createBridge,
  EndOfStream,
  event,
  type HandlerWrapper,
  handlerByKind,
  jsonMessage,
  openReceiver,
  wrapHandler,
} from "@mqb/bridge";
import * as z from "zod";

const bridge = createBridge();
const orderSchema = z.object({ id: z.string(), amount: z.number().positive() });

/** Publishes one message per item of a basket. */
const shipItems = command(z.object({ items: z.array(z.string()) }), ({ items }) =>
  items.map((sku) => jsonMessage({ sku }, { kind: "shipment" })),
);

/** Logs each call. Use it as `wrapHandler(handler, logged)`. */
const logged: HandlerWrapper = (next, messages, { log, attempt }) => {
  log.info("handling", { ids: messages.map(({ id }) => id), attempt });
  return next();
};

/** Dispatches on the metadata `kind`. */
const handler = handlerByKind({
  // A command publishes its result: here, the amount with tax.
  order: command(orderSchema, ({ id, amount }) => ({ id, gross: amount * 1.19 })),
  basket: wrapHandler(shipItems, logged),
  // An event publishes nothing.
  ping: event((message) => console.log(`ping: ${message.text()}`)),
});

/** A source and a middleware defined as functions. */
function registerFunctions(): void {
  bridge.registerEndpoint<{ readonly upTo: number }>("counter", (_route, { upTo }) => {
    let next = 1;
    return {
      receiveBatch(max) {
        if (next > upTo) throw new EndOfStream();
        const count = Math.min(max, upTo - next + 1);
        return Array.from({ length: count }, () =>
          jsonMessage({ id: `o${next}`, amount: next++ * 100 }, { kind: "order" }),
        );
      },
    };
  });
  bridge.registerMiddleware<{ readonly above: number }>("large", (_route, { above }) => ({
    onReceive: (messages) =>
      messages.map((message) => ((message.json() as { amount: number }).amount > above ? message : null)),
  }));
}

/** A route from the counter, through the handler, into a topic. */
async function runRoute(): Promise<void> {
  const route = bridge.route("orders", {
    input: {
      custom: { name: "counter", config: { upTo: 3 } },
      middlewares: [{ custom: { name: "large", config: { above: 100 } } }],
    },
    output: { memory: { topic: "gross" } },
    handler,
  });
  await route.start();
  const { outcome, accounting } = await route.done;
  console.log(`${outcome}: ${accounting.delivered} delivered, ${accounting.filtered} filtered`);
}

/** Reads the topic without a route. */
async function readTopic(): Promise<void> {
  await using receiver = await openReceiver(bridge, { memory: { topic: "gross", enable_nack: true } });
  for await (const message of receiver.messages({ idleMs: 50 })) console.log(message.text());
}

/** A route that replies, and a request to it. */
async function requestReply(): Promise<void> {
  await bridge.route("responder", { from: "memory://requests", handler, to: { response: {} } }).start();

  const target = { memory: { topic: "requests", request_reply: true } };
  const response = await bridge.request(target, jsonMessage({ id: "o9", amount: 10 }, { kind: "order" }));
  console.log(`response: ${response.text()}`);
  await bridge.send(target, jsonMessage("are you there?", { kind: "ping" }));
}

registerFunctions();
await runRoute();
await readTopic();
await requestReply();
await bridge.stop();
