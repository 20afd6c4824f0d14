// Jest runs mqb in a vm context, where the errors and promises of Node.js itself fail `instanceof`.
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { command, createBridge, silentLogger } from "@mqb/bridge";
import file from "@mqb/file";
import nats from "@mqb/nats";

test("a refused connection in a handler is an outage, and bytes stay bytes", async () => {
  const baseDir = await mkdtemp(join(tmpdir(), "mqb-jest-"));
  await writeFile(join(baseDir, "in.jsonl"), '{"id":1}\n');
  let calls = 0;
  const handler = command((message) => {
    calls += 1;
    return calls === 1 ? once(connect(1, "127.0.0.1"), "connect") : new TextEncoder().encode(message.text());
  });

  const config = { from: "in.jsonl", to: "out.jsonl", dead_letter: "dead.jsonl", max_attempts: 1, exit_on_empty: true };
  const route = createBridge({ plugins: [file], baseDir, log: silentLogger }).route("r", { ...config, handler });
  await route.start();

  expect((await route.done).accounting).toMatchObject({ delivered: 1, deadLettered: 0 });
  expect(await readFile(join(baseDir, "out.jsonl"), "utf8")).toBe('{"id":1}\n');
  await rm(baseDir, { recursive: true });
});

test("a connector imports its client", async () => {
  const bridge = createBridge({ plugins: [nats] });
  await bridge.send(`${process.env.MQB_TEST_NATS_URL}/jest?no_jetstream=true`, "hello");
  await bridge.stop();
});
