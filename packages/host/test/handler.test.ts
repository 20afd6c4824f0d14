import { existsSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, type HostOptions, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const ROUTE = { from: "in.jsonl", handler: "h.mjs", to: "out.jsonl" };
const DOUBLE = "export default (message) => ({ n: message.json().n * 2 });";

/** The module `h.mjs` creates the file `imported` when its top-level code runs. */
function setUp(route: object = ROUTE, code = DOUBLE, options: Partial<HostOptions> = {}) {
  const folder = scratchFolder();
  const path = (name: string): string => join(folder.path, name);
  const write = (name: string, text: string): void => writeFileSync(path(name), text);
  const read = (name: string): string => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
  const writeModule = (body: string): void =>
    write(
      "h.mjs",
      `import * as fs from "node:fs";
      const path = (name) => new URL(name, import.meta.url);
      fs.writeFileSync(path("imported"), "");
      ${body}`,
    );
  writeModule(code);
  write("in.jsonl", '{"n":1}\n{"n":2}\n');
  write("config.yml", JSON.stringify({ routes: { r: route } }));

  const newHost = () => createHost({ installation, cwd: folder.path, environment: {}, ...options });
  const host = newHost();
  const controller = new AbortController();
  const { signal } = controller;
  let running: Promise<void> | undefined;
  onTestFinished(async () => {
    controller.abort();
    await running;
    folder.remove();
  });

  return {
    host,
    path,
    read,
    write,
    writeModule,
    wasImported: () => existsSync(path("imported")),
    drain: () => newHost().supervisor.run({ signal, metrics: false, drain: true }),
    async start() {
      running = host.supervisor.run({ signal, metrics: false });
      await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
    },
  };
}

describe("the module of a handler", () => {
  const BATCH = "(messages) => messages.map((message) => ({ n: message.json().n * 2 }))";

  it.each([
    ["a default export", {}, DOUBLE],
    ["a named export", { export: "double" }, DOUBLE.replace("default", "const double =")],
    ["a batch function", { batch: true }, `export default ${BATCH};`],
    ["a batch handler", { batch: true }, `export default { batch: ${BATCH} };`],
  ])("may have %s", async (_, options, code) => {
    const { drain, read } = setUp({ ...ROUTE, handler: { file: "h.mjs", ...options } }, code);
    await drain();
    expect(read("out.jsonl")).toBe('{"n":2}\n{"n":4}\n');
  });

  it.each([
    [{ file: "none.ts" }, DOUBLE, "cannot import the handler none.ts"],
    [{ file: "h.mjs", export: "ship" }, DOUBLE, 'the export "ship" of the handler h.mjs is not a function'],
    [{ file: "h.mjs" }, `export default { batch: ${BATCH} };`, "is a batch handler"],
  ])("fails the start before the target is opened: %j", async (handler, code, message) => {
    const { drain, path } = setUp({ ...ROUTE, handler }, code);
    await expect(drain()).rejects.toThrow(message);
    expect(existsSync(path("out.jsonl"))).toBe(false);
  });

  it.each(["h.mjs", "h.ts"])("is imported again when its route restarts, but not at a reload: %s", async (file) => {
    const { host, start, path, read, write } = setUp({ from: "memory://in", handler: file, to: "out.jsonl" });
    const send = () => host.execute(operations.routeSend, { name: "r", payload: "{}" });
    write(file, "export default () => ({ version: 1 });");
    await start();

    write(file, "export default () => ({ version: 2 });");
    utimesSync(path(file), 1, 1);
    expect(await host.supervisor.reload()).toMatchObject({ unchanged: ["r"] });
    await send();

    await host.execute(operations.routeStop, { name: "r" });
    await host.execute(operations.routeStart, { name: "r" });
    await send();
    await expect.poll(() => read("out.jsonl")).toBe('{"version":1}\n{"version":2}\n');
  });

  it("runs in a test of its route", async () => {
    const document = JSON.stringify({ tests: [{ name: "doubles", input: ['{"n":2}'], output: ['{"n":4}'] }] });
    expect(await setUp().host.execute(operations.routeTest, { document })).toMatchObject([{ failures: [] }]);
  });

  it.each(["h.mjs", { file: "h.mjs" }])("cannot be overwritten by a route: %j", async (handler) => {
    const { host, start, read } = setUp({ from: "memory://in", handler });
    await start();
    const before = read("h.mjs");

    for (const path of ["h.mjs", "imported-by-h.mjs"]) {
      const publishing = host.execute(operations.publish, { publisher: { file: { path } }, message: { payload: "x" } });
      await expect(publishing).rejects.toMatchObject({ code: "MQB_HOST_PROTECTED_PATH" });
    }
    expect(read("h.mjs")).toBe(before);
  });
});

describe.each([
  ["a path in the short form", ROUTE],
  ["a map in the short form", { from: "in.jsonl", handler: { file: "h.mjs", pure: true, key: "n" } }],
  ["a path in the long form", { input: { file: { path: "in.jsonl" } }, handler: "h.mjs" }],
  ["a map in the long form", { input: { file: { path: "in.jsonl" } }, handler: { file: "h.mjs", pure: true } }],
])("a handler that is %s", (_, route) => {
  const document = JSON.stringify({ routes: { submitted: route } });

  it("is rejected in a submitted route, without being imported", async () => {
    const { host, start, wasImported } = setUp({ from: "memory://in", to: "null:" });
    await start();

    await expect(host.execute(operations.configApply, { document })).rejects.toThrow("a handler loads code");
    await expect(host.execute(operations.routeCreate, { name: "new", route })).rejects.toThrow("a handler loads code");
    expect([wasImported(), host.supervisor.list().length]).toEqual([false, 1]);
  });

  it("is not imported by the operations that inspect a configuration", async () => {
    const { host, wasImported } = setUp({ ...route, dead_letter: { file: { path: "dead.jsonl" } } });

    for (const input of [{}, { document }]) {
      expect(await host.execute(operations.check, input)).toMatchObject({ ok: true });
      expect(await host.execute(operations.explain, { ...input, expand: true })).toMatchObject({
        routes: [{ ok: true }],
      });
      await host.execute(operations.configShow, input);
    }
    await host.execute(operations.doctor, {});
    await host.execute(operations.toCli, {});
    await host.execute(operations.dlqList, { route: "r" });
    expect(wasImported()).toBe(false);
  });
});

it("rejects the handler of a submitted consumer, and that of a remote caller's copy", async () => {
  const { host, start, wasImported } = setUp({ from: "memory://in", to: "null:" }, DOUBLE, { remoteCallers: true });
  await start();

  const document = JSON.stringify({ consumers: [{ endpoint: { static: "a" }, handler: "h.mjs" }] });
  await expect(host.execute(operations.configApply, { document })).rejects.toThrow("a handler loads code");
  for (const route_defaults of [false, true]) {
    const copy = { source: "in.jsonl", target: "null:", handler: "h.mjs", route_defaults };
    await expect(host.execute(operations.copy, copy)).rejects.toThrow("a handler loads code");
  }
  expect(wasImported()).toBe(false);
});

it("imports a handler in a dry run only if it is pure", async () => {
  const impure = setUp();
  expect(await impure.host.execute(operations.dryRun, {})).toMatchObject([{ error: expect.stringContaining("pure") }]);
  expect(impure.wasImported()).toBe(false);

  const pure = setUp({ ...ROUTE, handler: { file: "h.mjs", pure: true } });
  const [report] = await pure.host.execute(operations.dryRun, {});
  expect(report?.messages.map(({ after }) => after[0]?.message.payload)).toEqual(['{"n":2}', '{"n":4}']);
});

it("explains the handler between the route's steps and those of the target", async () => {
  const handler = { file: "h.mjs", key: "customer_id" };
  const { host } = setUp({ ...ROUTE, steps: [{ filter: "n > 1" }], handler, to: "out.jsonl|retry" });
  const { routes, expanded } = await host.execute(operations.explain, { expand: true });

  expect(routes[0]?.explanation?.steps.map(({ name }) => name)).toEqual(["file", "filter", "h.mjs", "retry", "file"]);
  expect(expanded).toContain("    handler:\n      file: h.mjs\n      key: customer_id\n");
});

it("runs a function of a configuration module, but does not export the route without it", async () => {
  const source = { file: "mqb.config.mjs" };
  const { host, write, drain, read } = setUp(ROUTE, DOUBLE, { source });
  write(source.file, 'export default { routes: { r: { from: "in.jsonl", handler: () => ({}), to: "out.jsonl" } } };');

  await drain();
  expect(read("out.jsonl")).toBe("{}\n{}\n");
  await expect(host.execute(operations.toCli, {})).rejects.toThrow("the handler of route r is a function");
});

it("handles the other keys while one key keeps failing", async () => {
  const code = `export default (message) => {
    if (message.json().id === 0) throw new Error("busy");
    fs.appendFileSync(path("handled"), message.text() + "\\n");
  };`;
  const route = { from: "in.jsonl", handler: { file: "h.mjs", key: "${payload:id}" }, concurrency: 8 };
  const { start, read, write } = setUp(route, code, { shutdownTimeoutMs: 0 });
  const others = Array.from({ length: 20 }, (_, index) => `{"id":${index + 1}}`);
  write("in.jsonl", `${['{"id":0}', ...others].join("\n")}\n`);

  await start();
  await expect.poll(() => read("handled").trimEnd().split("\n").sort()).toEqual(others.toSorted());
});

describe("a replay", () => {
  /** Rejects `n: 2` until the file `fixed` exists. The result of `n: 3` names a file that the target rejects. */
  const code = `export default (message) => {
    const { n } = message.json();
    fs.appendFileSync(path("calls"), String(n));
    if (n === 2 && !fs.existsSync(path("fixed"))) throw Object.assign(new Error("no price"), { retryable: false });
    return { n: n * 10, name: n === 3 ? "long".repeat(100) : "out" };
  };`;
  const route = { from: "in.jsonl", handler: "h.mjs", to: "${payload:name}.jsonl", dead_letter: "dead.jsonl" };

  it.each(["drain", "start"] as const)("passes only the handler's letters through it, after a %s", async (run) => {
    const context = setUp(route, code);
    const { host, read, write } = context;
    const steps = async () => (await host.execute(operations.dlqList, { route: "r" })).letters.map(({ step }) => step);
    const replay = () => host.execute(operations.dlqReplay, { route: "r" });
    write("in.jsonl", '{"n":1}\n{"n":2}\n{"n":3}\n');
    await context[run]();
    await expect.poll(async () => (await steps()).sort()).toEqual(["handler", "output"]);

    expect(await replay()).toMatchObject({ replayed: 0, failed: 2 });
    write("fixed", "");
    expect(await replay()).toMatchObject({ replayed: 1, failed: 1 });

    expect(await steps()).toEqual(["output"]);
    expect(read("calls")).toBe("12322");
    expect(read("out.jsonl")).toBe('{"n":10,"name":"out"}\n{"n":20,"name":"out"}\n');
  });

  it("keeps the letters that have not passed a handler which the route no longer has", async () => {
    const filtered = { ...route, steps: [{ filter: "n > 0" }], to: "out.jsonl" };
    const { host, drain, read, write } = setUp(filtered, code);
    const replay = () => host.execute(operations.dlqReplay, { route: "r" });
    write("in.jsonl", 'not json\n{"n":2}\n');
    await drain();
    write("fixed", "");

    write("config.yml", JSON.stringify({ routes: { r: { ...filtered, handler: undefined } } }));
    const obstacle = { error: expect.stringContaining("has not passed the route's handler") };
    expect(await replay()).toMatchObject({ replayed: 0, errors: [obstacle, obstacle] });

    write("config.yml", JSON.stringify({ routes: { r: filtered } }));
    expect(await replay()).toMatchObject({ replayed: 1, errors: [{ error: expect.stringContaining("the filter") }] });
    expect(read("out.jsonl")).toBe('{"n":20,"name":"out"}\n');
  });
});
