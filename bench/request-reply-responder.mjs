// The responders that request-reply.mjs measures. Each parses JSON, validates it and calls the same asynchronous function.
import { createRequire } from "node:module";
import { join } from "node:path";
import { CACHE, here } from "./paths.mjs";

const [tool, url, subject] = process.argv.slice(2);
const require = createRequire(here("../plugins/nats/package.json"));
const z = require("zod");

const order = z.object({ id: z.string(), quantity: z.int().positive(), cents: z.int() });
const price = async ({ id, quantity, cents }) => ({ id, total: quantity * cents });

const RESPONDERS = {
  async "nats.js"() {
    const client = await require("nats").connect({ servers: url });
    client.subscribe(subject, {
      queue: "bench",
      callback: async (_error, message) => message.respond(JSON.stringify(await price(order.parse(message.json())))),
    });
    await client.flush();
  },

  async mqb() {
    const { command, createBridge } = await import("../packages/bridge/dist/index.js");
    const { default: nats } = await import("../plugins/nats/dist/index.js");

    const bridge = createBridge({ plugins: [nats] });
    const config = { input: { nats: { url, subject, stream: "bench", no_jetstream: true } }, output: { response: {} } };
    await bridge.route("bench", { ...config, handler: command(order, price), concurrency: 64 }).start();
  },

  async NestJS() {
    const requirePeer = createRequire(join(CACHE, "node-peers/package.json"));
    const { Controller, Module } = requirePeer("@nestjs/common");
    const { NestFactory } = requirePeer("@nestjs/core");
    const { MessagePattern, Transport } = requirePeer("@nestjs/microservices");

    class Prices {
      quote(data) {
        return price(order.parse(data));
      }
    }
    class App {}

    // Node.js has no syntax for decorators.
    MessagePattern(subject)(Prices.prototype, "quote", Object.getOwnPropertyDescriptor(Prices.prototype, "quote"));
    Controller()(Prices);
    Module({ controllers: [Prices] })(App);

    const options = { servers: [url], queue: "bench" };
    const app = await NestFactory.createMicroservice(App, { transport: Transport.NATS, options, logger: ["error"] });
    await app.listen();
    await app.unwrap().flush();
  },
};

process.on("disconnect", () => process.exit());
process.on("message", () => process.send(process.cpuUsage()));
await RESPONDERS[tool]();
process.send("ready");
