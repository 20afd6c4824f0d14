import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import type { CopyInput } from "../src/operations/copy/input.ts";
import { prepareCopy } from "../src/operations/copy/prepare.ts";
import { testContext } from "./support.ts";

const EXPRESSIONS = fileURLToPath(new URL("fixtures/expressions.mjs", import.meta.url));

const ECHO = fileURLToPath(new URL("fixtures/echo.mjs", import.meta.url));

type Options = Partial<CopyInput> & { readonly plugin?: string };

const prepare = (source: string, target: string, { plugin, ...options }: Options = {}) =>
  prepareCopy(
    { source, target, ...options },
    testContext({ environment: { SET: "orders" }, plugins: plugin ? [plugin] : [] }),
  );

const failure = (...args: Parameters<typeof prepare>) =>
  prepare(...args).then(
    () => expect.unreachable(),
    (error: unknown) => error as { code: string; message: string; hint?: string },
  );

describe("the route of a copy", () => {
  it("is built from the two URIs and the options", async () => {
    const { config, draining, usesStdout } = await prepare("memory://a", "null:", { drain: true, batch_size: 7 });
    expect(config).toEqual({
      input: { memory: { topic: "a" } },
      output: { null: {} },
      exit_on_empty: true,
      drain_end: "backlog",
      concurrency: 4,
      batch_size: 7,
      startup_timeout_ms: 15_000,
    });
    expect([draining, usesStdout]).toEqual([true, false]);
  });

  it.each([
    [false, ["filter", "pack"], ["steps run in the written order: filter, then pack"]],
    [true, ["pack", "filter"], []],
  ])("with route_defaults: %s, runs the steps as %j", async (route_defaults, order, notices) => {
    const prepared = await prepare("a.jsonl", "null:|filter?a > 1|pack", { route_defaults });
    expect(prepared.plan.output.middlewares.map(({ name }) => name).toReversed()).toEqual(order);
    expect(prepared.notices.map(({ text }) => text)).toEqual(notices);
  });

  it("runs continuously by default, with batches of 1024", async () => {
    expect((await prepare("memory://$SET", "null:", { concurrency: 2 })).config).toMatchObject({
      input: { memory: { topic: "orders" } },
      exit_on_empty: false,
      concurrency: 2,
      batch_size: 1024,
    });
  });

  it("takes the startup timeout from --startup-timeout", async () => {
    const { config } = await prepare("memory://a", "null:", { startup_timeout: 60 });
    expect(config).toMatchObject({ startup_timeout_ms: 60_000 });
  });

  it("drains with --wait", async () => {
    expect((await prepare("memory://a", "null:", { wait: 3 })).draining).toBe(true);
  });
});

describe("a copy to an in-process topic", () => {
  it.each([
    ["memory://orders", ["orders"]],
    ["null:|dlq?endpoint=memory://dead", ["dead"]],
    ["null:", []],
    ["file:memory", []],
    ["memory:ipc:///run/app/q.sock", []],
  ])("warns about the lost rows: %s", async (target, topics) => {
    const { warnings } = await prepare("file:in.jsonl", target);
    expect(warnings).toEqual(topics.map((topic) => expect.stringContaining(`memory topic "${topic}" has no reader`)));
  });
});

describe("a value that does not fit its field", () => {
  it.each([
    ["null:|retry?max_attempts=abc", 'retry.max_attempts: "max_attempts" of "retry" takes an integer', '"abc"'],
    ["null:|retry?max_attempts=1_000", "retry.max_attempts: ", '"1_000"'],
    ["file:a?fsync_interval_ms=soon", "target.fsync_interval_ms: ", '"soon"'],
    ["memory://t?subscribe_mode=yes", "target.subscribe_mode: ", '"yes"'],
  ])("is named: %s", async (target, place, value) => {
    const { message } = await failure("memory://a", target);
    expect(message).toContain(place);
    expect(message).toContain(`, not ${value}`);
  });
});

describe("a copy into its own source", () => {
  it.each([["file:a.jsonl"], ["file:./x/../a.jsonl"], ["a.jsonl"]])(
    "is rejected before it starts: %s",
    async (target) => {
      const { code, message } = await failure("file:a.jsonl", target);
      expect(code).toBe("MQB_HOST_COPY_ROUTE");
      expect(message).toMatch(/target\.path: .*which this route also reads.*; write to another file/);
    },
  );
});

describe("--filter", () => {
  const filtered = async (source: string) => {
    const { config } = await prepare(source, "null:", { plugin: EXPRESSIONS, filter: "good" });
    return (config as { input: { middlewares: object[] } }).input.middlewares;
  };

  it("runs before the middlewares of the URI", async () => {
    expect(await filtered("memory://a")).toEqual([
      { filter: { expression: "good", lenient: true, apply_changes: true } },
    ]);
    expect(await filtered("memory://a|metrics|delay?delay_ms=1")).toEqual([
      { delay: { delay_ms: 1 } },
      { metrics: {} },
      { filter: { expression: "good", lenient: true, apply_changes: true } },
    ]);
  });

  it("stays outside a buffer at the source", async () => {
    expect(await filtered("memory://a|buffer|metrics")).toEqual([
      { metrics: {} },
      { filter: { expression: "good", lenient: true, apply_changes: true } },
      { buffer: {} },
    ]);
    expect(await filtered("memory://a|metrics|buffer")).toEqual([
      { buffer: {} },
      { metrics: {} },
      { filter: { expression: "good", lenient: true, apply_changes: true } },
    ]);
  });

  it("is rejected before anything is opened if the expression is invalid", async () => {
    const error = await failure("memory://a", "null:", { plugin: EXPRESSIONS, filter: "a >" });
    expect(error).toMatchObject({ code: "MQB_HOST_FILTER_INVALID", message: 'invalid filter expression "a >"' });
  });

  it("uses the bundled language, unless a listed plugin provides another", async () => {
    const { config } = await prepare("memory://a", "null:", { filter: "amount > 100 and kind == 'x'" });
    expect(config).toMatchObject({
      input: { middlewares: [{ filter: { expression: "amount > 100 and kind == 'x'" } }] },
    });
    expect(await failure("memory://a", "null:", { filter: "amount >" })).toMatchObject({
      code: "MQB_HOST_FILTER_INVALID",
    });
  });
});

describe("an invalid copy is rejected before anything is opened", () => {
  it.each([
    [["foo://x", "null:"], /unknown scheme "foo:"/],
    [["kafka://h/t", "null:"], /the plugin for "kafka:" is not installed/],
    [["memory://a?capasity=4", "null:"], /capasity/],
    [["memory://a", "null:|retrry"], /unknown step "retrry"/],
    [["memory://a|pack", "null:|unpack"], /"unpack" cannot run here/],
    [["memory://${NOPE}", "null:"], /variable NOPE .* is not set/],
    [["null:", "null:"], /source: .*"null" can only be an output/],
    [["memory://a", "null:|retry?max_attempts=many"], /target\.retry\.max_attempts/],
  ])("%j", async (argv, message) => {
    expect((await failure(argv[0]!, argv[1]!)).message).toMatch(message);
  });

  it("suggests names of plugins that are installed but not loaded", async () => {
    expect((await failure("memroy://a", "null:")).hint).toMatch(
      /did you mean "memory:"\? known schemes: .*file, memory/,
    );
  });
});

describe("--resume", () => {
  const cursorOf = async (query: string, options: Options = { resume: true }, target = "null:") => {
    const { config, resume } = await prepare(`echo:${query}`, target, { ...options, plugin: ECHO });
    return { cursor: (config as { input: { echo: { cursor_id?: string } } }).input.echo.cursor_id, resume };
  };

  it.each(["file", "memory"])("is rejected for %s", async (type) => {
    const { message } = await failure(`${type}:a`, "null:", { resume: true });
    expect(message).toBe(`source \`${type}\` does not support resumable copy`);
  });

  it("generates a cursor id, even for a source that requires one", async () => {
    await expect(cursorOf("?mode=kept", {})).rejects.toThrow("cursor_id is missing");
    for (const query of ["", "?mode=kept"])
      expect(await cursorOf(query)).toEqual({ cursor: expect.stringMatching(/^copy-[0-9a-f]{32}$/), resume: "cursor" });
  });

  it("derives the id from the source, destination and filter, but not from their spelling or secrets", async () => {
    const original = await cursorOf("?mode=live&token=abc");
    expect(await cursorOf("?token=another&mode=live", { resume: true, concurrency: 2, drain: true })).toEqual(original);
    const others = [
      await cursorOf("?token=abc"),
      await cursorOf("?mode=live&token=abc", { resume: true }, "file:other"),
      await cursorOf("?mode=live&token=abc", { resume: true, filter: "a" }),
    ];
    expect(await cursorOf("?mode=live&token=abc|delay?delay_ms=1")).toEqual(original);
    expect(new Set([original, ...others].map(({ cursor }) => cursor)).size).toBe(4);
  });

  it("keeps the id when a copy gives a middleware of the target its defaults", async () => {
    const target = "null:|filter?expression=a>1";
    const asRoute = await cursorOf("", { resume: true, route_defaults: true }, target);
    expect(await cursorOf("", { resume: true }, target)).toEqual(asRoute);
  });

  it("keeps an explicit id, and reports the source's own error", async () => {
    expect(await cursorOf("?cursor_id=mine")).toEqual({ cursor: "mine", resume: "cursor" });
    await expect(cursorOf("?mode=snapshot")).rejects.toMatchObject({ code: "ECHO_RESUME" });
  });

  it("is off by default, and --no-resume removes an optional position", async () => {
    expect(await cursorOf("?cursor_id=mine", {})).toEqual({ cursor: "mine", resume: "off" });
    expect(await cursorOf("?cursor_id=mine", { resume: false })).toEqual({ cursor: undefined, resume: "off" });
    await expect(prepare("memory://a", "null:", { resume: false })).resolves.toBeDefined();
  });
});
