import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

const PROBED_PLUGIN = fileURLToPath(new URL("fixtures/probed.mjs", import.meta.url));

describe("mqb plugins", () => {
  it("defaults to the list subcommand", async () => {
    const bare = await folder.mqb(["plugins"]);
    expect(bare.code).toBe(0);
    expect(bare.stdout).toMatch(/@mqb\/file .*bundled/);
    expect((await folder.mqb(["plugins", "list"])).stdout).toBe(bare.stdout);
  });
});

describe("mqb plugins info", () => {
  it("shows the fields of an endpoint with type, default and description", async () => {
    const { code, stdout } = await folder.mqb(["plugins", "info", "file"]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^endpoint file {2}\(input and output\)$/m);
    expect(stdout).toMatch(/^ {4}path {2}string, required\n {8}The file/m);
    expect(stdout).toMatch(/^ {4}max_message_bytes {2}integer, 1 to 1073741824, default 67108864$/m);
    expect(stdout).toMatch(/^scheme file: {2}selects the endpoint file$/m);
  });

  it("finds a middleware and a store by name, and a whole plugin by its package", async () => {
    const retry = await folder.mqb(["plugins", "info", "retry"]);
    expect(retry.stdout).toMatch(/^middleware retry {2}\(output\)$/m);
    expect(retry.stdout).not.toContain("dlq");
    const memory = await folder.mqb(["plugins", "info", "memory"]);
    expect(memory.stdout).toMatch(/^store memory:.*\(not durable\)$/m);
    const all = await folder.mqb(["plugins", "info", "@mqb/standard"]);
    for (const part of ["endpoint null", "middleware dlq", "store file", "scheme static"])
      expect(all.stdout).toContain(part);
  });

  it("marks secret fields, also for a plugin without a schema file and with --json", async () => {
    const text = await folder.mqb(["plugins", "info", "probed", "--plugin", PROBED_PLUGIN]);
    expect(text.stdout).toMatch(/^ {4}password {2}string\n {8}Secret\.$/m);
    const { stdout } = await folder.mqb(["plugins", "info", "probed", "--plugin", PROBED_PLUGIN, "--json"]);
    const [plugin] = JSON.parse(stdout);
    expect(Object.keys(plugin.endpoints)).toEqual(["probed"]);
    expect(
      plugin.endpoints.probed.fields.map((one: { path: string; secret: boolean }) => [one.path, one.secret]),
    ).toEqual([
      ["result", false],
      ["topic", false],
      ["password", true],
      ["checkpoints", false],
    ]);
  });

  it("reads the schema of an installed plugin without importing it", async () => {
    folder.write("package.json", JSON.stringify({ dependencies: { "mqb-plugin-broken": "1" } }));
    const mqb = { apiVersion: 2, endpoints: ["broken", "brk"], schema: "./schema.json" };
    folder.write("node_modules/mqb-plugin-broken/package.json", JSON.stringify({ name: "mqb-plugin-broken", mqb }));
    folder.write("node_modules/mqb-plugin-broken/index.js", 'throw new Error("it was imported");');
    const part = { description: "Is broken", aliases: ["brk"], input: true, output: false };
    const schema = { type: "object", properties: { rules: { type: "array", items: { $ref: "#/$defs/rule" } } } };
    const $defs = { rule: { type: "object", properties: { when: { type: "string" } }, required: ["when"] } };
    folder.write(
      "node_modules/mqb-plugin-broken/schema.json",
      JSON.stringify({ endpoints: { broken: { ...part, schema: { ...schema, $defs } } } }),
    );
    const { code, stdout } = await folder.mqb(["plugins", "info", "brk"]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/endpoint broken {2}\(input; aliases: brk\)/);
    expect(stdout).toMatch(/ {4}rules {2}list of map\n {4}rules\[\]\.when {2}string, required\n/);
    folder.write("node_modules/mqb-plugin-broken/schema.json", "{");
    expect((await folder.mqb(["plugins", "info", "broken"])).stderr).toMatch(
      /MQB_HOST_PLUGIN_SCHEMA.*mqb-plugin-broken/,
    );
  });

  it("suggests a package for a known name, and a similar name for an unknown one", async () => {
    folder.write("yarn.lock", "");
    const kafka = await folder.mqb(["plugins", "info", "kafka"]);
    expect([kafka.code, kafka.stderr]).toEqual([3, expect.stringContaining("`yarn add @mqb/kafka`")]);
    expect((await folder.mqb(["plugins", "info", "retyr"])).stderr).toContain('did you mean "retry"?');
    expect((await folder.mqb(["plugins", "info"])).code).toBe(2);
  });

  it("does not suggest packages if no name is similar", async () => {
    const { stderr } = await folder.mqb(["plugins", "info", "zzzzzzzz"]);
    expect(stderr).toMatch(/mqb list/);
    expect(stderr).not.toMatch(/kafka|postgres|clickhouse/);
    expect((await folder.mqb(["plugins", "info", "kafak"])).stderr).toMatch(
      /did you mean "kafka"\? install @mqb\/kafka: `npm i @mqb\/kafka`/,
    );
  });

  it.each(["route", "batch_size", "middlewares"])("identifies %s as a configuration keyword", async (name) => {
    const { code, stderr } = await folder.mqb(["plugins", "info", name]);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/keyword of the configuration: see `mqb schema`/)]);
  });
});
