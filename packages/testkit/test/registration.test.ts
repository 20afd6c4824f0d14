import { writeFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { definePlugin } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type ConnectorUnderTest, TempDir, testConnector, testManifest } from "../src/index.ts";
import { CapturedRunner } from "./support/captured-runner.ts";
import { queuePlugin } from "./support/queue-connector.ts";

const config = { input: { topic: "t" }, output: { topic: "t" } };
const fixture = { fresh: async () => config, environmentFaults: { none: "in-process queue" } };

function register(overrides: Partial<ConnectorUnderTest> = {}): CapturedRunner {
  const runner = new CapturedRunner();
  testConnector(runner, { plugin: queuePlugin(), endpoint: "queue", config, fixture, ...overrides });
  return runner;
}

describe("testConnector", () => {
  const restartable = { ...fixture, restart: async () => {} };

  it("does not register inapplicable scenarios", () => {
    expect(register().named("restart")).toEqual([]);
    expect(register({ fixture: restartable }).named("restart")).toHaveLength(3);
  });

  it("announces the network scenarios that a fixture without a server misses", () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const missed =
      register({ fixture: { ...fixture, server: { host: "h", port: 1 } } }).tests.size - register().tests.size;
    expect(warn.mock.calls).toEqual([[expect.stringMatching(`: ${missed} network scenarios are skipped.*via`)]]);
  });

  it("registers only the requested subset", () => {
    const restart = register({ fixture: restartable, subset: "restart" });
    expect([...restart.tests.keys()]).toEqual(register({ fixture: restartable }).named("restart"));
    const smoke = register({ subset: "smoke" });
    expect(smoke.named("a nacked message")).toHaveLength(1);
    expect(smoke.tests.size).toBeLessThan(register().tests.size / 2);
  });

  it("accepts endpoints without the optional status()", async () => {
    const plugin = queuePlugin({
      consumer: (inner) => ({ receive: inner.receive.bind(inner), close: inner.close.bind(inner) }),
      publisher: (inner) => ({ send: inner.send.bind(inner), close: inner.close.bind(inner) }),
    });
    const runner = register({ plugin });
    const failures = await Promise.all(runner.named(" healthy").map((name) => runner.failure(name)));
    expect(failures).toEqual([undefined, undefined]);
  });
});

describe("testManifest", () => {
  const plugin = definePlugin({ ...queuePlugin(), schemes: { queue: { endpoint: "queue", config: () => ({}) } } });
  const complete = { apiVersion: 2, endpoints: ["queue"], schemes: ["queue"] };

  it.each([
    ["accepts a complete manifest", complete, undefined],
    ["reports a missing URI scheme", { ...complete, schemes: undefined }, '"mqb.schemes" in package.json to ["queue"]'],
    ["reports a store that the plugin lacks", { ...complete, stores: ["queue"] }, '"mqb.stores"'],
    ["reports a missing schema file", { ...complete, schema: "./schema.json" }, "missing file"],
    ["reports a missing manifest", undefined, 'no "mqb" field'],
  ])("%s", async (_, mqb, expected) => {
    await using dir = await TempDir.create();
    await writeFile(dir.file("package.json"), JSON.stringify({ mqb }));
    const runner = new CapturedRunner();
    testManifest(runner, plugin, pathToFileURL(dir.file("package.json")));
    const failure = (await runner.failure(runner.named("manifest")[0]!)) as Error | undefined;
    expect(failure?.message).toEqual(expected && expect.stringContaining(expected));
  });
});
