import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

const bridge = createBridge({ registry: createRegistry([plugin, standard]) });
const url = "nats://localhost";

function problems(side: "input" | "output", config: Record<string, unknown>) {
  const other = side === "input" ? { output: { null: null } } : { input: { memory: { topic: "t" } } };
  return bridge.check("orders", { ...other, [side]: { nats: { url, ...config } } }).problems;
}

describe("a nats configuration", () => {
  it.each<["input" | "output", string, Record<string, unknown>]>([
    ["input", "stream", { subject: "a" }],
    ["input", "stream", { subject: "a", no_jetstream: true }],
    ["input", "stream", { subject: "a", stream: "a.b" }],
    ["input", "subject", { subject: "a b", stream: "a" }],
    ["output", "subject", { subject: "a.>.b", stream: "a" }],
    ["input", "durable", { subject: "a.b", stream: "a", durable: "a.b" }],
    ["input", "durable", { subject: "a.b", stream: "a", durable: "d", subscriber_mode: true }],
    ["output", "subject", { subject: "a\r\nPUB b 0", stream: "a" }],
    ["output", "url", { url: "http://h", subject: "a" }],
    ["output", "creds_file", { creds_file: "a", nkey_seed: "SU" }],
    ["output", "username", { username: "u", creds_file: "a" }],
    ["output", "cert_file", { tls: { required: true, cert_file: "a.pem" } }],
    ["output", "prefetch_count", { prefetch_count: 0 }],
    ["output", "request_timeout_ms", { request_timeout_ms: 2 ** 31 }],
    ["output", "deliver_policy", { deliver_policy: "first" }],
    ["input", "max_deliveries", { stream: "a", max_deliveries: 0 }],
    ["input", "max_deliveries", { stream: "a", max_deliveries: 3, no_jetstream: true }],
    ["input", "start_from", { stream: "a", start_from: 0 }],
    ["input", "start_from", { stream: "a", start_from: -1, deliver_policy: "new" }],
    ["input", "start_from", { stream: "a", start_from: "999999-01-01" }],
    ["input", "until", { stream: "a", until: "2026-02-30" }],
    ["input", "peek", { stream: "a", no_jetstream: true, peek: true }],
    ["output", "stream_subject", { subject: "a.b", stream: "a", stream_subject: "b.>" }],
    ["output", "inbox_prefix", { subject: "a", inbox_prefix: "_INBOX_a.>" }],
    ["output", "domain", { subject: "a", domain: "a.b" }],
    ["output", "subjekt", { subjekt: "a" }],
  ])("of an %s is rejected for its %s", (side, field, config) => {
    const errors = problems(side, config).filter(({ level }) => level === "error");
    expect(errors.some(({ path, message }) => path.includes(field) || message.includes(field))).toBe(true);
  });

  it.each<["input" | "output", string, Record<string, unknown>]>([
    ["output", "deduplicate", { no_jetstream: true, deduplicate: true }],
    ["output", "delayed_ack", { no_jetstream: true, delayed_ack: true }],
    ["output", "stream", { request_reply: true, stream: "s" }],
    ["output", "request_timeout_ms", { request_timeout_ms: 5 }],
    ["input", "deliver_policy", { stream: "s", no_jetstream: true, deliver_policy: "new" }],
    ["input", "username", { stream: "s", token: "t", username: "u" }],
    ["input", "password", { stream: "s", password: "p" }],
  ])("of an %s warns that %s has no effect", (side, field, config) => {
    const found = problems(side, config);
    expect(found.filter(({ level }) => level === "error")).toEqual([]);
    expect(found.filter(({ code }) => code === "MQB_CONFIG_NO_EFFECT").map(({ path }) => path.at(-1))).toContain(field);
  });

  it("defaults the subject to the route name", () => {
    expect(problems("output", {})).toEqual([]);
  });

  it("does not declare confirms for core NATS", () => {
    const { plan } = bridge.check("r", {
      input: { memory: { topic: "t" } },
      output: { nats: { url, no_jetstream: true } },
    });
    expect(plan?.output.output?.confirms).toBe(false);
  });

  it("resumes through a durable consumer, which a subscriber does not have", () => {
    const resume = plugin.endpoints!["nats"]!.commands!.resume!;
    expect(resume({ url }, "copy-1")).toEqual({ url, durable: "copy-1" });
    expect(resume({ url, durable: "d" }, "copy-1")).toEqual({ url, durable: "d" });
    expect(() => resume({ url, subscriber_mode: true }, "copy-1")).toThrow("only a durable consumer");
    const written = { url };
    expect(resume(written, undefined)).toBe(written);
  });
});
