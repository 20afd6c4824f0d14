import type { CheckContext } from "@mqb/core";
import { testManifest } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { check, schema } from "../src/config.ts";
import { readTable, textToHeader } from "../src/field-table.ts";
import plugin from "../src/index.ts";

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

describe("check", () => {
  it.each([
    ["input", { url: "amqp://u:p@a:1,[::1]:2/vhost" }, ""],
    ["input", { url: "amqp://a,,b" }, "error url"],
    ["input", { url: "amqp://u:p@a,amqp://u:p@b" }, "error url"],
    ["input", { stream_offset: "yesterday" }, "error stream_offset"],
    ["input", { stream_offset: "2026-02-30" }, "error stream_offset"],
    ["input", { stream_offset: "2026-02-01 12:00:00+00" }, ""],
    ["input", { stream_offset: "2026-02-01T12:00" }, ""],
    ["input", { stream_offset: "1w" }, ""],
    ["input", { stream_offset: "1M" }, ""],
    ["input", { peek_last: 5 }, "error peek_last"],
    ["input", { peek: true, cursor_id: "c" }, "error cursor_id"],
    ["input", { url: "amqp://h?heartbeat=soon" }, "error url"],
    ["input", { url: "amqp://h?hearbeat=5" }, "warning url"],
    ["input", { url: "amqp://user:1?secret@h" }, "error url"],
    ["input", { queue: "${metadata:to}" }, "error queue"],
    ["input", { routing_key: "k" }, "error routing_key"],
    ["output", { exchange: "${metadata:to}" }, "error exchange"],
    ["output", { request_reply: true, delayed_ack: true }, "error delayed_ack"],
    ["output", { tls: { accept_invalid_certs: true } }, "warning tls.accept_invalid_certs"],
    ["output", { tls: { key_file: "k.pem" } }, "error tls.key_file"],
    ["output", { queue: "${metadata:to}", tls: { cert_file: "c.p12" } }, ""],
  ])("%s %j: %s", (side, config, expected) => {
    const diagnostics = check(schema.parse({ url: "amqp://h", ...config }), { side } as CheckContext);
    expect(diagnostics.map(({ level, path }) => `${level} ${path.join(".")}`).join()).toBe(expected);
  });
});

it.each([
  ["amqp", "amqp"],
  ["rabbitmq", "amqp"],
  ["rabbitmqs", "amqps"],
])("keeps the virtual host of a %s URI in the URL", (scheme, protocol) => {
  const config = plugin.schemes![scheme]!.config({ scheme, body: "//u:p@h:1/%2F", params: [] }, "input");
  expect(config).toEqual({ url: `${protocol}://u:p@h:1/%2F` });
});

describe("header values", () => {
  it("preserves the bytes of a string that is not UTF-8", () => {
    expect(readTable(Buffer.from("\x01kS\0\0\0\x03\0\xff\x80", "latin1"))).toEqual([["k", ["bytes", "AP+A"]]]);
  });

  it.each([
    ["int8", "128"],
    ["int32", ""],
    ["uint8", "-1"],
    ["float", "0.1"],
    ["double", "1.50"],
    ["double", "NaN"],
    ["float", "Infinity"],
    ["boolean", "yes"],
    ["bytes", "not base64"],
    ["void", "x"],
    ["decimal", "4294967296"],
    ["array", "[1]"],
    ["table", "null"],
    ["unknown", "1"],
  ])("keeps text that is not a valid %s as a string: %j", (type, text) => {
    expect(textToHeader(type, text)).toBe(text);
  });
});
