// One test per command of the built CLI. The other test files cover the options and errors of each command.
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const ALL_PLUGINS = { MQB_PLUGIN_DIR: fileURLToPath(new URL("../../../plugins", import.meta.url)) };

const CONFIGURATION = `routes:
  orders:
    input: { file: { path: in.jsonl, format: raw, mode: group_subscribe, group_id: g } }
    output:
      file: { path: out.jsonl, format: raw }
      middlewares:
        - transform: { schema: { type: object } }
        - dlq: { endpoint: { file: { path: dead.jsonl } } }
`;

const folder = folderPerTest();

beforeEach(() => {
  folder.write("mqb.yaml", CONFIGURATION);
  folder.write("in.jsonl", '{"id":1}\nnot JSON\n');
  folder.write("orders.csv", "id,item\n1,tea\n");
});

const read = (name: string) => readFileSync(join(folder.path, name), "utf8");

/** Runs a command that must succeed, and returns its standard output. */
async function mqb(line: string, env: Record<string, string> = {}): Promise<string> {
  const { code, stdout, stderr } = await folder.mqb(line.split(" "), env);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

/** Starts a command that keeps running until the test ends. */
function start(line: string, env: Record<string, string>) {
  const running = startCli(line.split(" "), { cwd: folder.path, env, keepStdin: true });
  onTestFinished(async () => {
    running.child.kill("SIGKILL");
    await running.done;
  });
  return running;
}

/** Starts the route on an empty file, and returns the environment in which other commands find it. */
async function startRoute() {
  const env = { XDG_RUNTIME_DIR: mkdtempSync(join(tmpdir(), "mqb-")) };
  onTestFinished(() => rmSync(env.XDG_RUNTIME_DIR, { recursive: true }));
  folder.write("in.jsonl", "");
  await start("run --no-metrics", env).stderr(/Started 1/);
  return env;
}

const TESTS: Record<string, () => Promise<void>> = {
  async run() {
    await mqb("run --drain --no-metrics");
    expect(read("out.jsonl")).toBe('{"id":1}\n');
  },
  async copy() {
    await mqb("copy orders.csv orders.jsonl");
    expect(read("orders.jsonl")).toBe('{"id":"1","item":"tea"}\n');
  },
  async verify() {
    await mqb("copy orders.csv sqlite://a.db?table=orders", ALL_PLUGINS);
    await mqb("copy orders.csv sqlite://b.db?table=orders", ALL_PLUGINS);
    expect(await mqb("verify sqlite://a.db?table=orders sqlite://b.db?table=orders", ALL_PLUGINS)).toContain("equal");
  },
  async init() {
    await mqb("init --from orders.csv --to orders.jsonl --out new.yaml");
    expect(read("new.yaml")).toContain('from: "orders.csv"');
  },
  async test() {
    const test = { name: "keeps objects", route: "orders", input: ['{"id":1}'], output: ['{"id":1}'] };
    folder.write("mqb.test.yaml", JSON.stringify({ tests: [test] }));
    expect(await mqb("test")).toContain("1 passed");
  },
  async status() {
    const env = await startRoute();
    await expect.poll(() => mqb("status", env), { interval: 500 }).toMatch(/orders.*running/);
  },
  async top() {
    expect(await mqb("top --once --interval 0.1", await startRoute())).toMatch(/orders +file -> file +running/);
  },
  async tap() {
    const tap = start("tap orders --limit 1", await startRoute());
    await tap.stderr(/tapping route orders/);
    appendFileSync(join(folder.path, "in.jsonl"), '{"id":2}\n');
    expect(await tap.done).toMatchObject({ code: 0, stdout: '{"id":2}\n' });
  },
  async dlq() {
    await mqb("run --drain --no-metrics");
    expect(await mqb("dlq list orders")).toContain("not JSON");
  },
  async checkpoint() {
    await mqb("run --drain --no-metrics");
    expect(await mqb("checkpoint show --route orders")).toMatch(/\b18\b/);
  },
  async state() {
    await mqb("copy orders.csv|deduplication?sled_path=keys&ttl_seconds=60 orders.jsonl");
    expect(await mqb("state check keys")).toMatch(/keys/);
  },
  async mcp() {
    const server = start("mcp", ALL_PLUGINS);
    const params = { protocolVersion: "2025-06-18", capabilities: {}, clientInfo: { name: "test", version: "1" } };
    server.child.stdin?.write(`${JSON.stringify({ jsonrpc: "2.0", id: 1, method: "initialize", params })}\n`);
    await server.stdout(/"serverInfo":\{"name":"mqb"/);
  },
  check: async () => expect(await mqb("check")).toContain("1 route"),
  doctor: async () => expect(await mqb("doctor")).toContain("in.jsonl"),
  explain: async () => expect(await mqb("explain")).toMatch(/at.least.once/),
  list: async () => expect(await mqb("list")).toContain("deduplication"),
  describe: async () => expect(await mqb("describe file --all")).toContain("group_id"),
  config: async () => expect(await mqb("config show")).toContain("dead.jsonl"),
  plugins: async () => expect(await mqb("plugins list", ALL_PLUGINS)).toContain("@mqb/kafka"),
  schema: async () => expect(JSON.parse(await mqb("schema"))).toHaveProperty("$schema"),
  "to-cli": async () => expect(await mqb("to-cli")).toMatch(/^mqb .*in\.jsonl/s),
  completion: async () => expect(await mqb("completion bash")).toMatch(/^complete .*mqb$/m),
  async help() {
    const [, grouped = "", more = ""] = /^Run:\n(.*)^More: (.*?)$/ms.exec(await mqb("help")) ?? [];
    const names = [...(grouped.match(/(?<=^ {2})[\w-]+/gm) ?? []), ...more.split(", "), "help"];
    expect(names.sort(), "every command needs a test in this file").toEqual(Object.keys(TESTS).sort());
  },
};

it.each(Object.entries(TESTS))("mqb %s", (_, test) => test());
