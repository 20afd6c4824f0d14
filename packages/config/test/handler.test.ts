import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";
import { expandRoute } from "../src/expand/expand.ts";
import { uris } from "../src/expand/plugin.ts";
import { checkConfiguration, loadConfiguration, renderProblem } from "../src/index.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();
const MQTT = "mqtt://broker/sensors/+";

function check(text: string, environment: Record<string, string> = {}) {
  const configuration = loadConfiguration([{ name: "c.yml", text, format: "yaml" }], environment);
  const { routes, problems } = checkConfiguration(configuration, registry, { concurrency: 1, batch_size: 512 });
  const errors = problems.filter(({ level }) => level === "error").map((problem) => renderProblem(problem));
  return { plan: routes[0]?.plan, errors, codes: problems.map(({ code }) => code) };
}

describe("the handler of a document", () => {
  it("makes `to` optional, but not an empty one", () => {
    expect(check("{ from: in.jsonl, handler: h.ts }").plan).toMatchObject({
      handler: { module: { file: "h.ts", export: "default" } },
      output: { type: "null" },
    });
    expect(check("{ from: in.jsonl, handler: h.ts, to: }").errors).toEqual([expect.stringContaining('no "to"')]);
    expect(expandRoute("r", { from: "in.jsonl", handler: "h.ts", to: undefined }, registry).error).toBeDefined();
    expect(check("{ from: in.jsonl, handler: }").errors).toEqual([expect.stringContaining('no "to"')]);
  });

  it("takes its options from variables, and keeps the template of its key", () => {
    const text = `from: in.jsonl
handler:
  file: \${FILE}
  export: \${NAME}
  batch: \${BATCH}
  timeout_ms: \${TIMEOUT}
  key: \${NAME}-\${payload:id}`;
    const { plan, errors } = check(text, { FILE: "h.ts", NAME: "1", BATCH: "true", TIMEOUT: "50" });

    expect(errors).toEqual([]);
    expect(plan?.handler).toMatchObject({
      module: { file: "h.ts", export: "1", batch: true },
      timeoutMs: 50,
      key: "1-${payload:id}",
    });
  });

  it("is not skipped if its variable is empty", () => {
    const { errors } = check("from: in.jsonl\nhandler: ${FILE}\nto: out.jsonl", { FILE: "" });
    expect(errors).toEqual([expect.stringContaining("c.yml:2")]);
  });

  it("resolves the short names in its key, unless a step has set that name", () => {
    const route = `from: ${MQTT}\nhandler: { file: h.ts, key: "\${metadata:topic}" }`;
    expect(check(route).plan?.handler?.key).toBe("${metadata:mqb.src.mqtt_topic}");
    expect(check(`${route}\nsteps: [edit: { metadata: { topic: a } }]`).plan?.handler?.key).toBe("${metadata:topic}");
  });

  it.each([
    ["${metadata:topic}", "MQB_LINT_SHORT_NAME"],
    ["${field:id}", "MQB_LINT_PLACEHOLDER"],
  ])("is linted in the long form: %s", (key, code) => {
    const route = { input: { mqtt: { url: "mqtt://broker", topic: "a" } }, handler: { file: "h.ts", key } };
    expect(check(JSON.stringify(route)).codes).toContain(code);
  });

  it("reports a mistake at its line", () => {
    const { errors } = check("from: in.jsonl\nhandler:\n  file: h.ts\n  concurrency: 4");
    expect(errors).toEqual([expect.stringMatching(/^c\.yml:4:3 handler\.concurrency.*on the route/s)]);
  });

  it.each([
    "{ from: in.jsonl, steps: [handler: h.ts], to: out.jsonl }",
    "{ from: in.jsonl, steps: [{ handler: { file: h.ts } }], to: out.jsonl }",
    "{ from: in.jsonl, to: 'out.jsonl|handler?file=h.ts' }",
    "{ input: { static: a }, output: { middlewares: [handler: h.ts] } }",
  ])("is not a step: %s", (text) => {
    expect(check(text).errors).toEqual([expect.stringContaining("write handler: FILE next to from")]);
  });
});

it("does not change the name of a stored position, like any step that selects no messages", () => {
  const identity = (fields: object) =>
    expandRoute("r", { from: "kafka://broker/a", to: "kafka://broker/b", ...fields }, registry).identity?.();
  expect(identity({ handler: "h.ts" })).toBe(identity({}));
});

it("passes an application's handler on untouched, even if it has circular references", () => {
  class Writer {
    readonly pool = { owner: this };
    batch(): void {}
  }
  const run = new Writer();
  const bridge = createBridge({ registry: createRegistry([standard, file, uris]), log: silentLogger });

  expect(bridge.check("r", { from: "in.jsonl", handler: run }).plan?.handler?.run).toBe(run);
  expect(bridge.check("r", { from: "in.jsonl", handler: { run, key: "id" } }).plan?.handler?.run).toBe(run);
});
