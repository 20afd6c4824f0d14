import type { CheckContext } from "@mqb/core";
import { expect, it } from "vitest";
import { check, type GrpcConfig, parseUrl, schema } from "../src/config.ts";

const dynamic = { reflection: true, service_name: "e.S", method_name: "M" };

it.each([
  ["https://h", { host: "h", port: 443, secure: true }],
  ["grpc://[::1]:5/", { host: "::1", port: 5, secure: false }],
  ["0.0.0.0:50051", { host: "0.0.0.0", port: 50_051, secure: false }],
])("parses the URL %s", (url, expected) => expect(parseUrl(schema.parse({ url }))).toEqual(expected));

it.each(["h", "ftp://h:1", "http://h:1/path", "http://user:hunter2@h:1"])("rejects the URL %s", (url) => {
  expect(() => parseUrl(schema.parse({ url }))).toThrow(/^(?!.*hunter2)invalid URL/);
});

it.each<["input" | "output", GrpcConfig, string]>([
  ["output", { url: "http://h:1", ...dynamic, bearer_token: "t" }, "url"],
  ["output", { url: "http://h:1", ...dynamic, metadata: { authorization: "t" } }, "url"],
  ["output", { url: "http://h:1", tls: { required: true } }, "url"],
  ["output", { url: "h:1", server_mode: true }, "server_mode"],
  ["input", { url: "h:1", server_mode: true, api_key: "k" }, "api_key"],
  ["input", { url: "h:1", server_mode: true, ...dynamic }, "reflection"],
  ["input", { url: "h:1", topic: "${metadata:a}" }, "topic"],
])("rejects the %s %j", (side, config, option) => {
  expect(check(schema.parse(config), { side } as CheckContext)).toMatchObject([{ level: "error", path: [option] }]);
});
