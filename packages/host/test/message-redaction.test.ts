import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const SECRET = "planted-secret";
const BINARY = Buffer.from(`\xff${SECRET}`, "latin1");
const REDACTED = { payload: "\ufffd***", encoding: "utf8" };

function setUp(output: object) {
  const folder = scratchFolder();
  onTestFinished(() => folder.remove());
  const letter = { message_id: "1", payload: [...BINARY], metadata: { authorization: "Bearer of-a-client" } };
  writeFileSync(join(folder.path, "in.jsonl"), `${JSON.stringify(letter)}\n`);
  const routes = { r: { input: { file: { path: "in.jsonl" } }, output } };
  const text = JSON.stringify({ env_vars: { API_PASSWORD: SECRET }, routes });
  return createHost({ installation, cwd: folder.path, environment: {}, source: { text } });
}

it("dry_run redacts binary payloads and credential headers", async () => {
  const [report] = await setUp({ file: { path: "out.jsonl" } }).execute(operations.dryRun, {});
  const message = { ...REDACTED, metadata: { authorization: "***" } };
  expect(report?.messages).toMatchObject([{ before: message, after: [{ message }] }]);
});

it("route_send redacts a binary reply", async () => {
  const host = setUp({ response: {} });
  const stop = new AbortController();
  const running = host.supervisor.run({ signal: stop.signal, metrics: false });
  try {
    await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
    const input = { name: "r", payload: BINARY.toString("base64"), encoding: "base64" } as const;
    expect(await host.execute(operations.routeSend, input)).toMatchObject({ reply: REDACTED });
  } finally {
    stop.abort();
    await running;
  }
});

it("route_test redacts binary payloads and credential headers", async () => {
  const input = [{ payload: BINARY.toString("base64"), encoding: "base64", metadata: { authorization: "Bearer x" } }];
  const output = [{ payload: "other", metadata: { authorization: "none" } }];
  const document = JSON.stringify({ tests: [{ name: "t", input, output }] });
  const [result] = await setUp({ file: { path: "out.jsonl" } }).execute(operations.routeTest, { document });
  expect(result?.failures).toEqual([
    `output[0]: expected other, got ${REDACTED.payload}`,
    'output[0]: expected metadata authorization to be "none", got "***"',
  ]);
});
