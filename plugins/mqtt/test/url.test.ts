import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { brokerOf } from "../src/url.ts";

describe("url", () => {
  it.each([
    ["a", false, ["a 1883"]],
    ["mqtts://a, b:1,[::1]", true, ["a 8883", "b 1", "::1 8883"]],
    ["mqtt://a:1,tcp://b:2", false, ["a 1", "b 2"]],
    ["ws://a", false, ["a 80 /"]],
    ["wss://a,b:80/mqtt?x=1,2", true, ["a 443 /mqtt?x=1,2", "b 80 /mqtt?x=1,2"]],
    ["ws://a:1/x,ws://b:2/y", false, ["a 1 /x", "b 2 /y"]],
  ])("parses %s", (url, secure, servers) => {
    const broker = brokerOf({ url });
    expect(broker?.secure).toBe(secure);
    expect(broker?.servers.map((server) => Object.values(server).join(" ").trim())).toEqual(servers);
  });

  it("keeps an explicit port 80 when tls.required upgrades a WebSocket", () => {
    const broker = brokerOf({ url: "ws://a:80,b", tls: { required: true } });
    expect(broker?.servers.map(({ port }) => port)).toEqual([80, 443]);
  });

  it.each(["mqtt://u:p,w%40@a,b", "mqtt://u:p,w%40@a,mqtt://b", "ws://u:p,w%40@a/m,ws://u:p,w%40@b/m"])(
    "takes the login of %s",
    (url) => expect(brokerOf({ url })).toMatchObject({ username: "u", password: "p,w@", servers: { length: 2 } }),
  );

  it.each([
    "",
    "mqtt://a,",
    "mqtt://a/t",
    "mqtt://a?x=1",
    "ws://a/t/#x",
    "mqtts://a,mqtt://b",
    "mqtt://u:1@a,mqtt://u:2@b",
    "http://a",
  ])("rejects %j", (url) => expect(brokerOf({ url })).toBeUndefined());
});

describe("URI", () => {
  const configOf = (scheme: string, body: string, params: [string, string][] = []) =>
    plugin.schemes![scheme]!.config({ scheme, body, params }, "input");

  it.each([
    ["mqtt", "//a,b:1/x/%23", { url: "mqtt://a,b:1", topic: "x/#" }],
    ["mqtt", "//a:1,mqtt://b:2/x", { url: "mqtt://a:1,mqtt://b:2", topic: "x" }],
    ["mqtt+ws", "//a,b/mqtt", { url: "ws://a,b/mqtt" }],
    ["mqtt+wss", "//a/mqtt,mqtt+wss://b/mqtt", { url: "wss://a/mqtt,wss://b/mqtt" }],
  ])("maps %s:%s", (scheme, body, config) => expect(configOf(scheme, body)).toEqual(config));

  it("does not take a topic for the path of a WebSocket", () => {
    expect(() => configOf("mqtt+ws", "//a/sensors/1")).toThrow("not the topic");
    expect(configOf("mqtt+ws", "//a/ws", [["topic", "t"]])).toEqual({ url: "ws://a/ws" });
  });
});
