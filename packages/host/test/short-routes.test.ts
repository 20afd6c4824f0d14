import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Logger, silentLogger } from "@mqb/core/plugin";
import { expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { withWrittenPaths } from "../src/supervisor/written-paths.ts";
import { installation, scratchFolder } from "./support.ts";

/** A plugin with a step that names a file. */
const RULES = `
const jsonSchema = { input: () => ({ type: "object", properties: { schema_file: { type: "string" } } }) };
const schema = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }), jsonSchema } };
const rules = { description: "", schema, output: (inner) => inner };
export default { [Symbol.for("mqb.plugin")]: true, name: "rules", apiVersion: 2, middlewares: { rules } };
`;

async function start(route: object = { from: "in.jsonl", steps: ["metrics"], to: "${file:secret}.jsonl" }) {
  const { path: cwd, remove } = scratchFolder();
  const write = (name: string, content: string): void => writeFileSync(join(cwd, name), content);
  write("config.yml", JSON.stringify({ plugins: ["./rules.mjs"], routes: { r: route } }));
  write("rules.mjs", RULES);
  write("in.jsonl", "");
  write("secret", "first-secret");
  write("schema.json", "{}");

  const lines: string[] = [];
  const record = (line: string): void => void lines.push(line);
  const log: Logger = { ...silentLogger, info: record, warn: record };
  const host = createHost({ installation, cwd, environment: { HOME_DIR: cwd }, createLogger: () => log });
  const controller = new AbortController();
  const running = host.supervisor.run({ signal: controller.signal, metrics: false, keepAlive: true });
  onTestFinished(async () => {
    controller.abort();
    await running;
    remove();
  });

  await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
  return { host, cwd, write, log, lines };
}

it("restarts a short route only if it or its secret has changed", async () => {
  const { host, write } = await start();
  expect(await host.supervisor.reload()).toMatchObject({ unchanged: ["r"] });

  write("secret", "second-secret");
  expect(await host.supervisor.reload()).toMatchObject({ changed: ["r"], failed: [] });
});

it("watches and protects a file that a URI names", async () => {
  const { host, write } = await start({ from: "in.jsonl", to: "out.jsonl|rules?schema_file=schema.json" });
  const overwrite = host.execute(operations.publish, { publisher: { uri: "schema.json" }, message: { payload: {} } });
  await expect(overwrite).rejects.toMatchObject({ code: "MQB_HOST_PROTECTED_PATH" });

  write("schema.json", '{"type":"object"}');
  expect(await host.supervisor.reload()).toMatchObject({ changed: ["r"] });
});

it("logs the notices of the expansion", async () => {
  const { lines } = await start({ from: "in.jsonl|filter?a>1|rules", to: "out.jsonl" });
  expect(lines).toContainEqual(expect.stringMatching(/^steps run in the written order/));
});

it("warns at startup about a source that misses messages during a restart", async () => {
  const { lines } = await start({ from: "memory://events", to: "out.jsonl" });
  expect(lines).toContainEqual(expect.stringMatching(/routes.r.from: the source retains no messages/));
});

it("logs written paths, and leaves file names alone", async () => {
  const { host, log, lines } = await start();
  const wrapped = withWrittenPaths(log, (name) => host.supervisor.get(name).configured);

  wrapped.warn("input.middlewares[0].metrics: output.file.path is output.csv", { route: "r" });
  expect(lines.at(-1)).toBe("steps[0]: to.path is output.csv");
});

it("publishes to a URI with the format of a copy", async () => {
  const { host, cwd } = await start();
  await host.execute(operations.publish, { publisher: { uri: "out.csv" }, message: { payload: { id: 1 } } });
  expect(readFileSync(join(cwd, "out.csv"), "utf8")).toBe("id\n1\n");

  const skipped = { publisher: { uri: "out.csv|id?${payload:id}" }, message: { payload: { id: 1 } } };
  await expect(host.execute(operations.publish, skipped)).rejects.toThrow("needs a source");
});

it("keeps the order of a submitted short route, and requires its name", async () => {
  const { host } = await start();
  const route = { from: "in.jsonl", to: "other.jsonl" };
  expect(await host.execute(operations.routeCreate, { name: "new", route })).toMatchObject({ concurrency: 1 });
  await expect(host.execute(operations.routeCreate, { route })).rejects.toThrow("needs a name");
});

it.each([
  [{ uri: "static:", body_file: "/etc/hostname" }, /must not read/],
  ['out.jsonl|dlq?endpoint={"uri":"static:","body_file":"/etc/hostname"}', /must not read/],
  ["${HOME_DIR}/out.jsonl", /HOME_DIR/],
])("gives the submitted target %j no access to the server", async (to, expected) => {
  const { host } = await start();
  const route = { from: "in.jsonl", to };

  const { problems } = await host.execute(operations.check, { document: JSON.stringify(route) });
  expect(problems).toMatchObject([{ level: "error", message: expect.stringMatching(expected) }]);
  await expect(host.execute(operations.routeCreate, { name: "new", route })).rejects.toThrow(expected);
});
