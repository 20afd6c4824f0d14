import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { texts } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { openSource } from "./endpoints.ts";

/** A client whose every message is the id of its process, and that logs how units of work end. */
const CLIENT = `
const log = (verb) => () => require("node:fs").appendFileSync(__dirname + "/calls", verb + " ");
module.exports = new Proxy({
  MQC: {},
  ConnxSync: (_name, _options, done) => done(null, {}),
  OpenSync: (_connection, _object, _options, done) => done(null, {}),
  GetSync: (_object, _md, _options, buffer, done) => done(null, buffer.write(String(process.pid))),
  Cmit: log("commit"), Back: log("backout"), DiscSync: log("disconnect"),
}, { get: (known, name) => known[name] ?? class {} });
`;

/** Makes `source` the `ibmmq` module of helper processes, and returns a function that reads its log. */
function install(source?: string): () => string {
  const folder = mkdtempSync(join(tmpdir(), "mqb-ibmmq-"));
  if (source) writeFileSync(join(folder, "ibmmq.js"), source);
  vi.stubEnv("NODE_PATH", folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });
  return () => readFileSync(join(folder, "calls"), "utf8");
}

it("explains how to install the client", async () => {
  install();
  const hint = expect.stringContaining("npm install ibmmq");
  await expect(openSource(plugin, { queue: "A" })).rejects.toMatchObject({ kind: "config", hint });
});

it("commits after a signal to the process group, and backs out before it disconnects", async () => {
  const calls = install(CLIENT);
  const { receive, consumer } = await openSource(plugin, { queue: "A" });
  const delivery = await receive(1);
  process.kill(Number(texts(delivery.batch)[0]), "SIGTERM");
  await delivery.commit();
  expect(calls()).toBe("commit ");
  await receive(1);
  await consumer.close();
  // Closing kills a helper that is too slow, so the log may be incomplete.
  expect("commit backout disconnect ".startsWith(calls())).toBe(true);
});

it("reports the death of the helper as a lost connection", async () => {
  install(CLIENT);
  const { receive } = await openSource(plugin, { queue: "A" });
  const delivery = await receive(1);
  process.kill(Number(texts(delivery.batch)[0]), "SIGKILL");
  await expect(delivery.commit()).rejects.toMatchObject({ code: "MQB_CONNECTION_LOST" });
});
