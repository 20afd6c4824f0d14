import { Console } from "node:console";
import { Writable } from "node:stream";
import { createBridge, createRegistry, type Logger } from "@mqb/core";
import { openSender } from "@mqb/handlers";
import standard from "@mqb/standard";
import fastify from "fastify";
import { pino } from "pino";
import { expect, it } from "vitest";
import winston from "winston";

function chargeCard(): never {
  const error = new Error("https://shop:hunter2@bank.example rejected the key s3cret");
  throw Object.assign(error, { retryable: true, request: { authorization: "hunter2" } });
}

/** Returns the output of a logger for a handler that logs, and fails once. */
async function outputOf(createLogger: (stream: Writable) => Logger): Promise<string[]> {
  const lines: string[] = [];
  const stream = new Writable({
    write(line, _encoding, done) {
      lines.push(String(line));
      done();
    },
  });
  const redact = (text: string) => text.replaceAll("s3cret", "***");
  const bridge = createBridge({ registry: createRegistry([standard]), log: createLogger(stream), redact });

  await using sender = await openSender(bridge, { memory: { topic: "orders" } });
  await sender.send("order");
  const route = bridge.route(
    "orders",
    { input: { memory: { topic: "orders", enable_nack: true } } },
    {
      limit: 1,
      handler(message, { attempt, log }) {
        log.info("charging", { order: 7 });
        return attempt === 1 ? chargeCard() : message;
      },
    },
  );
  await route.start();
  await route.done;

  expect(lines.join("")).not.toMatch(/hunter2|s3cret/);
  return lines;
}

/** Has the methods of pino without being one, like the logger of nestjs-pino. */
function wrappedPino(stream: Writable) {
  const log = pino(stream);
  const info = log.info.bind(log);
  return { trace: info, debug: info, info, warn: info, error: info, fatal: info };
}

function winstonWithPinoLevels(stream: Writable) {
  const levels = { fatal: 0, error: 1, warn: 2, info: 3, debug: 4, trace: 5 };
  return winston.createLogger({ levels, transports: new winston.transports.Stream({ stream }) });
}

it.each<[string, (stream: Writable) => Logger, string, string]>([
  ["pino", (stream) => pino(stream), "msg", "err"],
  ["Fastify", (stream) => fastify({ logger: { stream } }).log.child({ part: "mqb" }), "msg", "err"],
  ["a wrapper of pino", wrappedPino, "msg", "err"],
  ["winston", winstonWithPinoLevels, "message", "error"],
])("%s gets the fields and the stack, and no secrets", async (_name, createLogger, messageKey, errorKey) => {
  const entries = (await outputOf(createLogger)).map((line) => JSON.parse(line));

  expect(entries).toContainEqual(expect.objectContaining({ [messageKey]: "charging", route: "orders", order: 7 }));
  expect(entries.find((entry) => errorKey in entry)).toMatchObject({
    route: "orders",
    code: expect.stringMatching(/^MQB_/),
    hint: expect.any(String),
    [errorKey]: { message: expect.stringContaining("rejected the key"), stack: expect.stringContaining("chargeCard") },
  });
});

it("console gets the stack, and no secrets", async () => {
  expect((await outputOf((stream) => new Console(stream))).join("")).toContain("at chargeCard");
});
