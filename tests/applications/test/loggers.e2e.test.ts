import { Console } from "node:console";
import { Writable } from "node:stream";
import { type Bridge, createBridge, type Handler, type Logger, openReceiver } from "@mqb/bridge";
import { TempDir } from "@mqb/testkit";
import fastify from "fastify";
import { pino } from "pino";
import { expect, it, vi } from "vitest";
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
  const bridge = createBridge({ log: createLogger(stream), redact });

  await bridge.send("memory://orders", "order");
  const route = bridge.route(
    "orders",
    {
      input: { memory: { topic: "orders", enable_nack: true } },
      handler(message, { attempt, log }) {
        log.info("charging", { order: 7 });
        return attempt === 1 ? chargeCard() : message;
      },
    },
    { limit: 1 },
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

/** Runs a handler for one message, and returns the ended route. */
async function handleOne(bridge: Bridge, handler: Handler, config: object = {}) {
  await bridge.send("memory://in", "order");
  const input = { memory: { topic: "in" } };
  const route = bridge.route("orders", { input, handler, exit_on_empty: true, ...config });
  await route.start();
  await route.done;
  return route;
}

it("a handler's log keeps arguments in the style of console and pino", async () => {
  const entries: unknown[] = [];
  const log = pino({ level: "error" }, { write: (line) => void entries.push(JSON.parse(line)) });
  await handleOne(createBridge({ log, drainIdleMs: 1 }), (_message, context) => {
    const untyped = context.log as Console;
    untyped.error("failed", new Error("declined"));
    untyped.error(new Error("declined"));
    untyped.error({ order: 7 }, "fields first");
    untyped.error("order", "A7");
  });

  expect(entries).toMatchObject([
    { msg: "failed", err: { message: "declined" } },
    { msg: "declined", err: { message: "declined" } },
    { msg: "fields first", order: 7, route: "orders" },
    { msg: "order", value: "A7" },
  ]);
});

it("the default logger, the status and dead letters mask the same secrets", async () => {
  using stderr = vi.spyOn(console, "error").mockImplementation(() => {});
  await using dir = await TempDir.create();
  const newBridge = () => createBridge({ baseDir: dir.path, drainIdleMs: 1 });
  const fail = (): never => {
    throw Object.assign(new Error("postgres://u:hunter2@h/x password=hunter2"), { retryable: false });
  };
  const status = (await handleOne(newBridge(), fail)).status();

  const bridge = newBridge();
  const endpoint = { memory: { topic: "letters" } };
  await using letters = await openReceiver(bridge, endpoint);
  await handleOne(bridge, fail, { dead_letter: endpoint });
  const { messages } = await letters.receive();

  for (const output of [stderr.mock.calls, status, messages.map(({ metadata }) => [...metadata])]) {
    expect(JSON.stringify(output)).toContain("postgres://***@h/x password=***");
    expect(JSON.stringify(output)).not.toContain("hunter2");
  }
});
