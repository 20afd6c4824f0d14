import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { scratchFolder } from "./support/cli.ts";
import { runMain, startMain } from "./support/main.ts";

const LATE = fileURLToPath(new URL("fixtures/late.mjs", import.meta.url));

let scratch: ReturnType<typeof scratchFolder>;
beforeEach(() => {
  scratch = scratchFolder();
  write("in.txt", "a\nb\n");
});
afterEach(() => scratch.remove());

const read = (name: string): string => readFileSync(join(scratch.path, name), "utf8");
const mqb = (args: string[], env: Record<string, string> = {}) =>
  runMain(args.includes("--no-metrics") ? args : [...args, "--no-metrics"], { cwd: scratch.path, env });

function write(name: string, text: string): void {
  mkdirSync(dirname(join(scratch.path, name)), { recursive: true });
  writeFileSync(join(scratch.path, name), text);
}

/** A route that drains in.txt into NAME.txt. */
const drain = (name: string): string => `${name}:
  exit_on_empty: true
  input: { file: { path: in.txt, format: raw } }
  output: { file: { path: ${name}.txt, format: raw } }
`;
const continuous = (name: string): string => drain(name).replace("  exit_on_empty: true\n", "");

describe("a configuration", () => {
  it("is read from config.yml, --config or CONFIG_FILE", async () => {
    write("config.yml", drain("one"));
    write("conf/two.yaml", drain("two"));
    write(
      "three.json",
      JSON.stringify({
        routes: {
          three: {
            exit_on_empty: true,
            input: { file: { path: "in.txt", format: "raw" } },
            output: { file: { path: "three.txt", format: "raw" } },
          },
        },
      }),
    );
    expect(await mqb([])).toMatchObject({ code: 0, stdout: "" });
    expect(await mqb(["run", "--config", "conf/two.yaml", "--no-ui", "--no-metrics"])).toMatchObject({
      code: 0,
      stdout: "",
    });
    expect(await mqb(["run"], { CONFIG_FILE: "three.json" })).toMatchObject({ code: 0, stdout: "" });
    expect([read("one.txt"), read("two.txt"), read("three.txt")]).toEqual(["a\nb\n", "a\nb\n", "a\nb\n"]);
  });

  it("can be an argument, alone or merged over a file", async () => {
    expect(await mqb(["--config-str", drain("alone")])).toMatchObject({ code: 0 });
    write("base.yml", drain("base"));
    expect(await mqb(["-c", "base.yml", "--config-str", "base: {output: {file: {path: other.txt}}}"])).toMatchObject({
      code: 0,
    });
    expect([read("alone.txt"), read("other.txt"), existsSync(join(scratch.path, "base.txt"))]).toEqual([
      "a\nb\n",
      "a\nb\n",
      false,
    ]);
  });

  it("must exist if it was named explicitly", async () => {
    const { code, stderr } = await mqb(["-c", "nowhere.yml"]);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/error\[MQB_CONFIG_CANNOT_READ\]: .*nowhere\.yml: there is no such file/),
    ]);
    expect(await mqb(["-c", "nowhere.yml", "--config-str", drain("a")])).toMatchObject({ code: 0 });
  });

  it("with errors starts nothing, and lists each error with its location", async () => {
    write(
      "config.yml",
      `${drain("good")}${drain("bad").replace("format: raw } }\n  output", "formt: raw } }\n  output").replace("path: bad.txt", "pth: bad.txt")}`,
    );
    const { code, stdout, stderr } = await mqb([]);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(/error\[MQB_HOST_CONFIG_INVALID\]: config\.yml is not valid \(2 problems\)/);
    expect(stderr).toMatch(/ {2}config\.yml:7:\d+ bad\.input\.file\.formt: .*did you mean "format"\?/);
    expect(stderr).toMatch(/ {2}config\.yml:8:\d+ bad\.output\.file\.pth: .*did you mean "path"\?/);
    expect(existsSync(join(scratch.path, "good.txt"))).toBe(false);
  });

  it("has its secrets redacted in errors", async () => {
    write(
      "config.yml",
      "r:\n  input: { file: { path: in.txt, pasword: hunter22 } }\n  output: { kafka: { url: 'kafka://u:hunter33@h', password: hunter44 } }\n",
    );
    const { code, stderr } = await mqb([]);
    expect(code).toBe(1);
    expect(stderr).not.toMatch(/hunter/);
  });
});

describe("a run", () => {
  it("ends when every route has drained, and can log to stdout", async () => {
    write("config.yml", `logger: json\n${drain("a")}${drain("b")}`);
    const { code, stdout } = await mqb([], { MQB_LOG_STDOUT: "1" });
    expect(code).toBe(0);
    const messages = stdout
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as { message: string; route?: string })
      .map(({ route, message }) => `${route}: ${message}`);
    // A job logs neither its start nor the address of its metrics.
    const events = messages.filter((message) => /Started|metrics|completed$/.test(message));
    expect(events.sort()).toEqual(["a: completed", "b: completed"]);
  });

  it("names the route in a field of each of its log lines", async () => {
    write("config.yml", `logger: json\n${drain("a").replace("path: a.txt, format: raw", "path: a.csv, format: csv")}`);
    const { stdout } = await mqb([], { MQB_LOG_STDOUT: "1" });
    const entries = stdout
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as { message: string; route?: string });
    expect(entries.filter(({ route }) => route !== "a")).toEqual([]);
    expect(entries.length).toBeGreaterThan(2);
  });

  it("drains every route with --drain", async () => {
    write("config.yml", continuous("a"));
    expect(await mqb(["run", "--drain"])).toMatchObject({ code: 0 });
    expect(read("a.txt")).toBe("a\nb\n");
  });

  it("starts the valid routes, reports the others, and exits with 1", async () => {
    write("config.yml", `${drain("good")}bad:\n  exit_on_empty: true\n  input: { kafka: { topic: t } }\n`);
    const { code, stderr } = await mqb([]);
    expect([code, read("good.txt")]).toEqual([1, "a\nb\n"]);
    expect(stderr).toMatch(
      /ERROR bad: could not be started: config\.yml:\d+:\d+ bad\.input\.kafka: .*install @mqb\/kafka/,
    );
    expect(stderr).toMatch(/WARN {2}Started 1 of 2 enabled routes/);
    expect(stderr).toMatch(/error\[MQB_HOST_ROUTES_FAILED\]: not every route succeeded\n {2}route bad: /);
  });

  it("ends with 1 when no route can be started", async () => {
    write("config.yml", "bad:\n  input: { static: x }\n  output: { file: { path: . } }\n");
    const { code, stderr } = await mqb([]);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(
        /error\[MQB_HOST_NONE_STARTED\]: the only enabled route could not be started\n {2}route bad: /,
      ),
    ]);
  });

  it("shows the remedy for a route that cannot be started", async () => {
    write("config.yml", "bad:\n  input: { static: x }\n  output: { file: { path: . } }\n");
    expect((await mqb([])).stderr).toMatch(/route bad: .*is a directory.*\n {2}hint: name a file/);
  });

  it("ends with 1 when messages were saved without dead_letter", async () => {
    write("config.yml", drain("a").replace("path: a.txt, format: raw", "path: a.csv, format: csv"));
    const { code, stderr } = await mqb([]);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/a: completed: dead-lettered 2 messages: /)]);
  });

  const unreachable =
    "a:\n  startup_timeout_ms: 200\n  reconnect_interval_ms: 50\n  input: { memory: { topic: t } }\n  output: { late: {} }\n";

  it("waits for the server of its only route, and is not ready meanwhile", async () => {
    write("config.yml", `plugins: [${LATE}]\n${unreachable}`);
    const run = startMain(["run", "--metrics-addr", "127.0.0.1:0"], { cwd: scratch.path });
    const url = /metrics at (\S+)\/metrics/.exec(await run.waitFor(/Started 0 of 1 enabled routes connecting=a/))![1];
    const statuses = await Promise.all(["ready", "health"].map(async (path) => (await fetch(`${url}/${path}`)).status));
    expect([statuses, (await run.stop()).code]).toEqual([[503, 503], 0]);
  });

  it("ends with 1 when the only route of a drain cannot be reached", async () => {
    write("config.yml", `plugins: [${LATE}]\n${unreachable}`);
    const { code, stderr } = await mqb(["run", "--drain"]);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/the only enabled route could not be started\n {2}route a: .*ECONNREFUSED/),
    ]);
  });

  it.each(["", "routes:", "routes: {}", "a: { enabled: false, input: {file: {path: a}}, output: null }"])(
    "ends when there is nothing to drain: %j",
    async (text) => {
      write("config.yml", text);
      const { code, stderr } = await mqb(["run", "--drain", "--no-ui", "--no-metrics"]);
      expect([code, stderr]).toEqual([0, expect.stringMatching(/nothing to run: .*; nothing to drain\n$/)]);
    },
  );

  it.runIf(process.platform === "linux")("reports a route's failure once, when it happens", async () => {
    write("in.txt", "a\n");
    write(
      "config.yml",
      "a:\n  input: {file: {path: in.txt, format: raw}}\n  output: {file: {path: /dev/full, format: raw}}\n",
    );
    const { code, stderr } = await mqb(["run", "--drain", "--no-ui", "--no-metrics"]);
    expect(code).toBe(1);
    expect(stderr.match(/^\S+ ERROR .*ENOSPC/gm)).toHaveLength(1);
    expect(stderr.match(/ENOSPC/g)).toHaveLength(1);
  });

  it("rejects an invalid shutdown timeout", async () => {
    expect(await mqb(["run", "--shutdown-timeout", "soon"])).toMatchObject({ code: 2 });
    expect((await mqb(["run"], { MQB_SHUTDOWN_TIMEOUT: "25h" })).stderr).toContain('"25h" for MQB_SHUTDOWN_TIMEOUT');
  });

  it("rejects an empty --config", async () => {
    expect(await mqb(["run", "-c", ""])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--config is empty: expected a file name") as string,
    });
  });

  it("loads a plugin that the configuration lists, relative to the file", async () => {
    write("conf/plugin.mjs", `throw new Error("its own fault");`);
    write("conf/c.yml", `plugins: [./plugin.mjs]\n${drain("a")}`);
    const { code, stderr } = await mqb(["-c", "conf/c.yml"]);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/error\[MQB_HOST_PLUGIN_LOAD\]: .*\.\/plugin\.mjs could not be loaded: its own fault/),
    ]);
  });

  it("serves the console at ui_addr, which can also be the metrics address, unless --no-ui is given", async () => {
    write("config.yml", `ui_addr: 127.0.0.1:0\nmetrics_addr: 127.0.0.1:0\n${drain("a")}`);
    const served = await mqb([]);
    expect(served).toMatchObject({ code: 0, stderr: expect.stringMatching(/console at http:\/\/127\.0\.0\.1:\d+/) });
    expect(served.stderr).not.toContain("metrics at");
    expect((await mqb(["--no-ui"])).stderr).not.toContain("console at");
  });
});
