import { describe, expect, it } from "vitest";
import { createBridge } from "../../src/bridge/bridge.ts";
import { silentLogger } from "../../src/contract/log.ts";
import { createRegistry } from "../../src/plugin/registry.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { plugin, sink, source } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

function setUp() {
  const warnings: string[] = [];
  const schemaOf = (json: Record<string, unknown>) =>
    ({
      "~standard": {
        version: 1,
        vendor: "test",
        validate: (value: unknown) => ({ value }),
        jsonSchema: { input: () => json },
      },
    }) as const;
  const schema = schemaOf({ "x-mqb-plaintext": { schemes: { acme: "acmes://" } } });
  const endpoints = { source: source(() => new FakeConsumer()), sink: { ...sink(() => new FakePublisher()), schema } };
  const buffer = {
    description: "",
    schema: schemaOf({ "x-mqb-sequential": "it reorders" }),
    output: <T>(inner: T) => inner,
  };
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  return {
    warnings,
    bridge: createBridge({ registry: createRegistry([plugin({ endpoints, middlewares: { buffer } })]), log }),
  };
}

describe("the library logs one warning", () => {
  it.each([
    [{ sink: { url: "acme://api", basic_auth: ["user", "hunter2"] } }, /password or token to api unencrypted.*acmes/],
    [{ sink: { url: "acme://localhost:4222,acme://u:hunter2@b:4222" } }, /password or token to b unencrypted/],
    [{ sink: { url: "broker:1883", password: "hunter2" } }, /password or token to broker unencrypted/],
    [{ sink: { url: "acme://api/?access_token=hunter2" } }, /password or token to api unencrypted/],
    [{ sink: { url: "https://api", tls: { accept_invalid_certs: true } } }, /identity is not verified/],
    [{ sink: {}, middlewares: [{ buffer: {} }] }, /"buffer" in a route with concurrency 4/],
  ])("for the output %j", (output, expected) => {
    const { bridge, warnings } = setUp();
    bridge.route<unknown>("r", { input: { source: {} }, output, concurrency: 4 });
    expect(warnings).toEqual([expect.stringMatching(expected)]);
    expect(warnings[0]).not.toContain("hunter2");
  });

  it("for an endpoint that is opened without a route", async () => {
    const { bridge, warnings } = setUp();
    await (await bridge.openPublisher({ sink: { url: "acme://user:hunter2@broker" } })).close();
    expect(warnings).toEqual([expect.stringContaining("unencrypted")]);
  });
});

it("does not warn about a scheme that the endpoint has not declared as unencrypted", () => {
  const { bridge, warnings } = setUp();
  bridge.route<unknown>("r", { input: { source: {} }, output: { sink: { url: "acmes://user:hunter2@broker" } } });
  expect(warnings).toEqual([]);
});
