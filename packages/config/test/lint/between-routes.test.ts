import { describe, expect, it } from "vitest";
import { linesOf } from "./support.ts";

const routes = (...inputs: string[]) =>
  linesOf(inputs.map((input, index) => `r${index}: {input: ${input}}`).join("\n"));

describe("routes that listen", () => {
  const http = (url: string, rest = "") => `{http: {url: "${url}"${rest}}}`;

  it("share one server, not one path", () => {
    expect(routes(http("0.0.0.0:80", ", path: /a"), http("0.0.0.0:80", ", path: /b"))).toEqual([]);
    expect(routes(http("0.0.0.0:80", ", path: /a"), http("0.0.0.0:80", ", path: /a, method: GET"))).toEqual([]);
    expect(routes(http("0.0.0.0:80", ", path: /a"), http("0.0.0.0:80", ", path: /a"))).toEqual([
      expect.stringMatching(
        /^error MQB_LINT_PORT .* r1\.input\.http\.url: route "r0" already listens on 0\.0\.0\.0:80 \/a; change one of: url, path, method$/,
      ),
    ]);
  });

  it.each([
    ["another kind of endpoint", [http("0.0.0.0:5555"), '{zeromq: {url: "tcp://0.0.0.0:5555", bind: true}}']],
    ["all addresses and one of them", [http("0.0.0.0:80", ", path: /a"), http("127.0.0.1:80", ", path: /b")]],
    ["the same twice", [http("localhost:80"), http("localhost:80")]],
  ])("cannot share an address: %s", (_, inputs) => {
    expect(routes(...inputs)).toEqual([expect.stringMatching(/^error MQB_LINT_PORT /)]);
  });

  it.each([
    ["HTTP and WebSocket on different paths", [http(":80", ", path: /a"), '{websocket: {url: ":80", path: /b}}']],
    ["two clients of one server", new Array<string>(2).fill('{websocket: {url: "wss://feed.example:9443"}}')],
    ["a client of a local server", [http("0.0.0.0:80"), '{websocket: {url: "ws://127.0.0.1:80", connect: true}}']],
    ["two ports", [http("0.0.0.0:80"), http("0.0.0.0:81")]],
    ["two addresses", [http("127.0.0.1:80"), http("127.0.0.2:80")]],
    ["any free port", [http("127.0.0.1:0"), http("127.0.0.1:0")]],
    ["one that connects", ['{zeromq: {url: "tcp://h:5555", bind: true}}', '{zeromq: {url: "tcp://h:5555"}}']],
  ])("may have %s", (_, inputs) => {
    expect(routes(...inputs)).toEqual([]);
  });

  it("cannot use the metrics address", () => {
    const text = (port: number) => `metrics_addr: 0.0.0.0:9090\nr: {input: ${http(`127.0.0.1:${port}`, ", path: /a")}}`;
    expect(linesOf(text(9090))).toEqual([
      expect.stringMatching(
        / r\.input\.http\.url: metrics_addr already listens on 0\.0\.0\.0:9090, which includes 127\.0\.0\.1:9090; use another port$/,
      ),
    ]);
    expect(linesOf(text(9091))).toEqual([]);
  });

  it("may be called by an output", () => {
    const text = `a: {input: ${http("127.0.0.1:80")}}\nb: {input: {static: x}, output: {http: {url: "http://127.0.0.1:80"}}}`;
    expect(linesOf(text)).toEqual([]);
  });
});

describe("routes that read one source", () => {
  it("must use a topic in the same mode", () => {
    expect(routes("{memory: {topic: t}}", "{memory: {topic: t, subscribe_mode: true}}")).toEqual([
      expect.stringMatching(
        /^error MQB_LINT_MODES .* r1\.input\.memory: "t" of "memory" is read with subscribe_mode by route "r1" and as a queue by route "r0"/,
      ),
    ]);
    expect(routes("{memory: {topic: t}}", "{memory: {topic: t}}")).toEqual([]);
    expect(routes("{memory: {topic: t}}", "{memory: {topic: u, subscribe_mode: true}}")).toEqual([]);
  });

  it("cause a warning if one removes messages that the other reads", () => {
    const lines = routes("{file: {path: a}}", "{file: {path: a, mode: consume, delete: true}}");
    expect(lines).toEqual([
      expect.stringMatching(
        /^warning MQB_LINT_SHARED_SOURCE .*read by routes "r1" and "r0", and with delete "r1" removes messages/,
      ),
    ]);
    expect(routes("{file: {path: a}}", "{file: {path: a}}")).toEqual([]);
  });

  it("cause a warning if they share one position", () => {
    const reader = (group: string) => `{file: {path: a, mode: group_subscribe, group_id: ${group}}}`;
    expect(routes(reader("g"), reader("g"))).toEqual([
      expect.stringMatching(
        /^warning MQB_LINT_SHARED_SOURCE .* r1\.input\.file\.group_id: .*with one group_id.*give each a group_id of its own$/,
      ),
    ]);
    expect(routes(reader("g"), reader("h"))).toEqual([]);
  });

  it("cause a warning if they share a replication slot, and an error if it is the default one", () => {
    const reader = (table: string, more: string) => `{sqlx: {url: "postgres://u@localhost/d", table: ${table}${more}}}`;
    const slot = (table: string, name: string) => reader(table, `, publication: ${table}_pub, slot_name: ${name}`);
    const shared = /^warning MQB_LINT_SHARED_SOURCE .* r1\.input\.sqlx\.slot_name: .*with one slot_name/;
    expect(routes(slot("a", "s"), slot("b", "s"))).toEqual([expect.stringMatching(shared)]);
    expect(routes(slot("a", "s"), slot("a", "r"))).toEqual([]);
    // Both use the default slot.
    const unnamed = (table: string) => reader(table, ", publication: p");
    const rejected = [expect.stringMatching(/^error MQB_LINT_SHARED_SOURCE .*with one slot_name/)];
    expect(routes(unnamed("a"), unnamed("b"))).toEqual(rejected);
    const changes = (options: string) => `{postgres_cdc: {url: "postgres://u@localhost/d", ${options}}}`;
    expect(routes(changes("publication: a"), changes("publication: b"))).toEqual(rejected);
    expect(routes(changes("publication: a"), changes("publication: b, consume: snapshot"))).toEqual([]);
    expect(routes(unnamed("a"), slot("b", "s"))).toEqual([]);
    expect(routes(reader("a", ""), reader("a", ""), unnamed("a"))).toEqual([]);
  });
});

describe("two routes with a stateful step", () => {
  const deduplication = (store: string) =>
    `{deduplication: {store: "${store}", key: "\${payload:id}", ttl_seconds: 9}}`;
  const aggregate = (options: string) =>
    `{aggregate: {${options}, key: "\${payload:id}", into: a, fields: {n: count}}}`;

  it.each([
    ["orders_eu", deduplication("postgres://u@localhost/d"), true],
    ["Orders.EU", deduplication("sqlite://keys.db"), true],
    ["orders_eu", deduplication("mongodb://localhost/d"), true],
    ["orders_eu", aggregate('store: "mysql://u@localhost/d"'), true],
    ["orders_eu", aggregate('store: "file:totals.json"'), true],
    ["orders_us", deduplication("postgres://u@localhost/d"), false],
    ["orders_eu", deduplication("postgres://u@localhost/d/shared_keys"), false],
    ["orders_eu", deduplication("mongodb://localhost/d/shared_keys"), false],
    ["orders_eu", deduplication("redis://localhost"), false],
    ["orders_eu", deduplication("memory://"), false],
    ["orders_eu", aggregate('store: "file:totals.json", table: shared'), false],
  ])("orders-eu and %s with %s collide: %s", (name, step, collides) => {
    const route = (topic: string) => `{input: {memory: {topic: ${topic}}, middlewares: [${step}]}}`;
    const errors = linesOf(`orders-eu: ${route("a")}\n${name}: ${route("b")}`).filter((line) =>
      line.startsWith("error"),
    );
    expect(errors).toEqual(collides ? [expect.stringMatching(`MQB_LINT_STORE_NAME .*"orders-eu" and "${name}"`)] : []);
  });
});
