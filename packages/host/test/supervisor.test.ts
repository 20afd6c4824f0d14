import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, operations, type RunOptions } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

/** A route that follows in.txt and stores its position, so that a restart continues where it stopped. */
const route = (name: string, target = name, more = ""): string =>
  `  ${name}:\n    input: { file: { path: in.txt, format: raw, mode: group_subscribe, group_id: ${name} } }\n    output: { file: { path: ${target}.txt, format: raw } }\n${more}`;
const routes = (...entries: string[]): string => `routes:\n${entries.join("")}`;

async function start(configuration: string, options: Partial<RunOptions> = {}) {
  const folder = scratchFolder();
  const path = (name: string): string => join(folder.path, name);
  const configure = (text: string): void => writeFileSync(path("config.yml"), text);
  const read = (name: string): string => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
  writeFileSync(path("in.txt"), "");
  configure(configuration);
  const log = recordingLogger();
  const lines = (): string[] =>
    log.entries.map(({ message, fields }) => (fields?.["route"] ? `${fields["route"]}: ${message}` : message));
  const host = createHost({ installation, cwd: folder.path, environment: {}, createLogger: () => log });
  const controller = new AbortController();
  const done = host.supervisor.run({ signal: controller.signal, metrics: false, ...options });
  const stop = (): Promise<void> => {
    controller.abort();
    return done;
  };
  onTestFinished(() => stop().finally(folder.remove));
  await expect.poll(() => lines().join("\n")).toMatch(/Started|nothing to run|could not be started/);
  const send = (line: string): void => appendFileSync(path("in.txt"), `${line}\n`);
  const arrives = (name: string, text: string) => expect.poll(() => read(name)).toBe(text);
  return {
    host,
    log,
    path,
    configure,
    read,
    lines,
    send,
    arrives,
    done,
    reload: () => host.execute(operations.configReload, {}),
  };
}

it("logs why a route has failed at startup while another one runs", async () => {
  const broken = "  broken:\n    input: { static: x }\n    output: { file: { path: . } }\n";
  const { lines, done } = await start(routes(route("runs"), broken));
  done.catch(() => {});
  expect(lines()).toContainEqual(expect.stringMatching(/^broken: could not be started: .*directory/));
});

describe("a reload", () => {
  it("restarts only the routes that differ, and stops routes before it starts others", async () => {
    const { configure, reload, send, arrives, read, lines } = await start(
      routes(route("same"), route("moves", "old"), route("goes")),
    );
    configure(routes(route("comes"), route("moves", "new"), route("same")));
    expect(await reload()).toEqual({
      added: ["comes"],
      changed: ["moves"],
      removed: ["goes"],
      unchanged: ["same"],
      failed: [],
    });
    send("one");
    for (const name of ["same.txt", "new.txt", "comes.txt"]) await arrives(name, "one\n");
    expect([read("old.txt"), read("goes.txt")]).toEqual(["", ""]);
    const events = lines().filter((line) => /^(goes: stopped|comes: started|same: stopped)$/.test(line));
    expect(events).toEqual(["goes: stopped", "comes: started"]);
  });

  it.each([
    ["invalid YAML", "routes:\n  r: {input: [\n", /config\.yml:\d+:\d+/],
    ["an unknown field", routes(route("r", "b", "    batch_sise: 1\n")), /did you mean "batch_size"/],
    ["an unknown endpoint", routes(route("r", "b")).replace("output: { file", "output: { fiel"), /fiel/],
    ["an empty file", "", /has no routes/],
    ["a deleted file", undefined, /no longer exists/],
  ])("rejects %s, keeps the route running, and accepts the next version", async (_, text, message) => {
    const { configure, path, reload, send, arrives } = await start(routes(route("r", "a")));
    if (text === undefined) rmSync(path("config.yml"));
    else configure(text);
    await expect(reload()).rejects.toThrow(message);
    send("one");
    await arrives("a.txt", "one\n");
    configure(routes(route("r", "c")));
    expect(await reload()).toMatchObject({ changed: ["r"], failed: [] });
  });

  it("restores the previous route if the new one cannot start", async () => {
    const { configure, path, reload, send, arrives } = await start(routes(route("r", "a")));
    mkdirSync(path("directory.txt"));
    configure(routes(route("r", "directory")));
    expect(await reload()).toMatchObject({ failed: [{ name: "r" }] });
    send("one");
    await arrives("a.txt", "one\n");
  });

  const follow = (input = "", more = ""): string =>
    routes(
      `  r:\n    input: { file: { path: in.txt, format: raw${input} } }\n    output: { file: { path: r.txt, format: raw } }\n${more}`,
    );

  it("keeps the position in a file unless the input changes, and then warns", async () => {
    const { configure, reload, send, arrives, lines } = await start(follow());
    const warnings = () => lines().filter((line) => line.includes("may be delivered again"));
    send("one");
    await arrives("r.txt", "one\n");
    configure(follow("", "    batch_size: 7\n"));
    expect(await reload()).toMatchObject({ changed: ["r"] });
    send("two");
    await arrives("r.txt", "one\ntwo\n");
    expect(warnings()).toEqual([]);
    configure(follow(", source_metadata: true"));
    await reload();
    await arrives("r.txt", "one\ntwo\none\ntwo\n");
    expect(warnings()).toHaveLength(1);
  });

  it("after a secret has changed neither repeats a drain nor starts a stopped route", async () => {
    const { host, path, configure, reload, lines } = await start(routes(route("keeps")));
    const signed = (name: string, more = ""): string =>
      route(name, name, more).replace("input: {", 'input: { middlewares: [{ id: "${payload:id}-${file:secret}" }],');
    writeFileSync(path("secret"), "first");
    configure(routes(signed("runs"), signed("drains", "    exit_on_empty: true\n"), signed("stops")));
    expect(await reload()).toMatchObject({ failed: [] });
    await expect.poll(lines).toContain("drains: completed");
    await host.execute(operations.routeStop, { name: "stops" });
    writeFileSync(path("secret"), "second");
    expect(await reload()).toMatchObject({ changed: ["runs"], unchanged: ["drains", "stops"] });
  });

  it("keeps a route paused", async () => {
    const { host, configure, reload } = await start(follow());
    await host.execute(operations.routePause, { name: "r" });
    configure(follow("", "    batch_size: 7\n"));
    expect(await reload()).toMatchObject({ changed: ["r"] });
    expect(await host.execute(operations.routeStatus, { name: "r" })).toMatchObject({ paused: true });
  });

  it("warns about settings that require a restart, and can add the first route", async () => {
    const { configure, reload, lines } = await start("routes: {}\n");
    configure(`log_level: debug\n${routes(route("r"))}`);
    expect(await reload()).toMatchObject({ added: ["r"] });
    expect(lines()).toContain("changes to log_level take effect after a restart");
  });
});

describe("route operations", () => {
  it("stop the only route without ending the run, and start it again at its position", async () => {
    const { host, send, arrives } = await start(routes(route("r")));
    send("one");
    await arrives("r.txt", "one\n");
    expect(await host.execute(operations.routeStop, { name: "r" })).toMatchObject({
      state: "stopped",
      messages: { delivered: 1 },
    });
    send("two");
    expect(await host.execute(operations.routeStart, { name: "r" })).toMatchObject({ state: "running" });
    await arrives("r.txt", "one\ntwo\n");
  });

  it("pause and resume a route", async () => {
    const { host, send, arrives } = await start(routes(route("r")));
    expect(await host.execute(operations.routePause, { name: "r" })).toMatchObject({ state: "running", paused: true });
    send("one");
    expect(await host.execute(operations.routeResume, { name: "r" })).toMatchObject({ paused: false });
    await arrives("r.txt", "one\n");
  });

  it("add a submitted route whose plugins were not loaded yet, and report it in the list and the metrics", async () => {
    const { host, send, arrives } = await start(routes(route("a")));
    const document = routes(route("b").replace("input: {", "input: { middlewares: [{ filter: n > 1 }],"));
    expect(await host.execute(operations.configApply, { document })).toMatchObject({ added: ["b"], removed: [] });
    send('{"n":1}\n{"n":2}');
    await arrives("b.txt", '{"n":2}\n');
    await expect
      .poll(() => host.execute(operations.routesList, {}))
      .toMatchObject([
        { name: "a", healthy: true, input: { type: "file" } },
        { name: "b", messages: { filtered: 1 } },
      ]);
    expect((await host.execute(operations.metrics, {})).text).toContain('mqb_route_up{route="b"} 1');
    await expect(host.execute(operations.routeStatus, { name: "c" })).rejects.toMatchObject({
      code: "MQB_HOST_NO_ROUTE",
    });
  });
});

describe("a run", () => {
  const DRAIN = "    exit_on_empty: true\n";

  it("ends when all routes have drained, and logs their start before their end", async () => {
    const { done, lines } = await start(routes(route("a", "a", DRAIN)));
    await done;
    expect(lines().slice(-2)).toEqual(["Started 1 of 1 enabled routes", "a: completed"]);
  });

  it("continues after one of its routes has drained", async () => {
    const { lines, send, arrives } = await start(routes(route("a", "a", DRAIN), route("b")));
    await expect.poll(lines).toContain("a: completed");
    send("one");
    await arrives("b.txt", "one\n");
  });

  describe("with a route that has failed beside another one", () => {
    /** Route b delivers the first line and fails at the second, which is not JSON. */
    const strict = route("b", "b", "    on_error: fail\n").replace(
      "input: {",
      "input: { middlewares: [{ filter: n > 0 }],",
    );

    async function startAndFail() {
      const run = await start(routes(route("a"), strict));
      run.send('{"n":1}');
      await run.arrives("b.txt", '{"n":1}\n');
      run.send("two");
      await expect.poll(run.lines).toContain("b: failed");
      return run;
    }

    it("leaves it failed and unhealthy, also after a reload, and logs a remedy", async () => {
      const { host, log, reload } = await startAndFail();
      expect(await reload()).toMatchObject({ unchanged: ["a", "b"] });

      expect(await host.execute(operations.routeStatus, { name: "b" })).toMatchObject({
        state: "failed",
        healthy: false,
      });
      expect(host.supervisor.probe("/health")).toMatchObject({
        status: 503,
        body: expect.stringMatching(/^b: failed/),
      });
      expect(host.supervisor.probe("/ready").status).toBe(200);
      expect(log.entries.find(({ message }) => message === "failed")).toMatchObject({
        level: "warn",
        fields: { hint: expect.stringContaining("start the route") },
      });
    });

    it("continues at the failed message when someone starts it", async () => {
      const { host, lines, read } = await startAndFail();
      await host.execute(operations.routeStart, { name: "b" });
      await expect.poll(() => lines().filter((line) => line === "b: failed")).toHaveLength(2);
      expect(read("b.txt")).toBe('{"n":1}\n');
    });

    it("continues at the failed message when its configuration changes", async () => {
      const { host, configure, reload, arrives } = await startAndFail();
      configure(routes(route("a"), route("b")));
      expect(await reload()).toMatchObject({ changed: ["b"] });
      await arrives("b.txt", '{"n":1}\ntwo\n');
      expect(host.supervisor.probe("/health").status).toBe(200);
    });
  });

  it("with keepAlive survives a route that cannot start", async () => {
    const { host } = await start("routes: { r: { input: { kafka: { topic: t } } } }", { keepAlive: true });
    expect(await host.execute(operations.configApply, { document: routes(route("a")) })).toMatchObject({ failed: [] });
    expect(await host.execute(operations.routeStatus, { name: "r" })).toMatchObject({
      state: "failed",
      error: expect.stringContaining("@mqb/kafka"),
    });
  });
});
