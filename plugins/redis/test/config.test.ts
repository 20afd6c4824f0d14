import { createBridge, createRegistry } from "@mqb/core";
import { describeError, type EndpointUri } from "@mqb/sdk";
import { CollectingPublisher, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { schema } from "../src/config.ts";
import { identity } from "../src/identity.ts";
import plugin from "../src/index.ts";
import { configOfUri, parseUrl } from "../src/url.ts";

describe("URLs", () => {
  it.each([
    ["redis://h", { servers: [{ host: "h", port: 6379 }], db: 0, secure: false, label: "h:6379" }],
    ["valkeys://u:p%40w@[::1]:1/2", { servers: [{ host: "::1", port: 1 }], db: 2, secure: true, password: "p@w" }],
    ["redis+unix:///run/r.sock?db=3&pass=p", { servers: [{ path: "/run/r.sock" }], db: 3, password: "p" }],
    [
      "redis://u:a,b@h2:2,[::1]",
      {
        servers: [
          { host: "h2", port: 2 },
          { host: "::1", port: 6379 },
        ],
        password: "a,b",
      },
    ],
    [
      "rediss+sentinel://:p@s2,s1:1/main/2?sentinel_password=q",
      { sentinel: { name: "main", password: "q" }, db: 2, secure: true, password: "p", label: "s1:1,s2:26379/main/2" },
    ],
  ])("parses %s", (url, expected) => {
    expect(parseUrl(url)).toMatchObject(expected);
  });

  it.each([
    "redis://:s3cret/x@h",
    "redis://:s3cret@h/orders",
    "redis://:s3cret@h?strem=a",
    "http://:s3cret@h",
    "redis://:s3cret@h,",
    "redis://h?sentinel_password=s3cret",
    "redis+sentinel://:s3cret@h",
    "redis+sentinel://u:1/s3cret@h",
  ])("rejects %s without revealing the password", async (url) => {
    const error = await (async () => parseUrl(url))().catch((cause: unknown) => cause);
    expect(error).toMatchObject({ code: "MQB_INVALID_URL" });
    expect(describeError(error)).not.toContain("s3cret");
  });
});

describe("Sentinel URLs", () => {
  it.each([
    ["//a,b/main", { url: "redis+sentinel://a,b/main" }],
    ["//a,b/main/2", { url: "redis+sentinel://a,b/main/2" }],
    ["//a,b/main/orders", { url: "redis+sentinel://a,b/main", stream: "orders" }],
    ["//a,b/main/2/orders", { url: "redis+sentinel://a,b/main/2", stream: "orders" }],
  ])("splits the URI %s", (body, expected) => {
    expect(configOfUri({ scheme: "redis+sentinel", body } as EndpointUri)).toEqual(expected);
  });

  it("identifies a stream by the primary's name, however the Sentinels are written", () => {
    const identityOf = (url: string) => identity(schema.parse({ url, stream: "s" }));
    const plain = identityOf("redis+sentinel://a,b/main");
    expect(identityOf("rediss+sentinel://:p@b:26379,a/main/0?sentinel_password=q")).toEqual(plain);
    expect(identityOf("redis+sentinel://a,b/other")).not.toEqual(plain);
  });
});

describe("check", () => {
  const fakes = fakePlugin({ fake: { consumer: new ScriptedConsumer(), publisher: new CollectingPublisher() } });
  const bridge = createBridge({ registry: createRegistry([plugin, fakes]) });

  it.each([
    [{ stream: "${metadata:kind}" }, "error", /template/],
    [{ subscriber_mode: true, group: "g" }, "warning", /group has no effect/],
    [{ redelivery_timeout_ms: 0 }, "warning", /never delivered again/],
  ])("reports %j", (options, level, message) => {
    const { problems } = bridge.check("r", {
      input: { redis: { url: "redis://h", ...options } },
      output: { fake: {} },
    });
    expect(problems).toMatchObject([{ level, message: expect.stringMatching(message) }]);
  });
});
