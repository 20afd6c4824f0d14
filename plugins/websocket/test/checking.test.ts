import { createBridge, createRegistry } from "@mqb/core";
import type { Side } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

const registry = createRegistry([plugin, standard]);

/** Returns each problem as `path: message`. */
function problems(side: Side, websocket: unknown): string[] {
  const other = side === "input" ? { output: { null: {} } } : { input: { memory: { topic: "t" } } };
  const found = createBridge({ registry }).check("r", { ...other, [side]: { websocket } }).problems;
  return found.map(({ path, message }) => `${path.slice(2).join(".")}: ${message}`);
}

describe("a websocket configuration", () => {
  it.each([
    ["localhost", "it has no port"],
    ["localhost:99999", "the host or port is invalid"],
    ["http://0.0.0.0:8080", "it is an HTTP URL"],
    ["user:hunter2@0.0.0.0:8080", "it contains credentials"],
    ["0.0.0.0:8080?a=hunter2", "a query"],
  ])("rejects the listen address %s", (url, reason) => {
    const [text, ...rest] = problems("input", { url });
    expect(rest).toEqual([]);
    expect(text).toMatch(/^url: /);
    expect(text).toContain(reason);
    expect(text).not.toContain("hunter2");
  });

  it.each([
    ["hub:9000", "does not begin with ws:// or wss://"],
    ["http://hub:9000", "does not begin with ws:// or wss://"],
    ["ws://hub:9000/#part", "a fragment"],
    ["ws://", "it is malformed"],
  ])("rejects the server URL %s", (url, reason) => {
    expect(problems("output", { url })).toEqual([expect.stringMatching(/^url: /)]);
    expect(problems("output", { url })[0]).toContain(reason);
  });

  it.each(["0.0.0.0:9000", ":9000", "*:9000", "[::]:9000", "localhost:0", "ws://127.0.0.1:9000/feed"])(
    "accepts the address %s",
    (url) => {
      expect(problems("input", { url })).toEqual([]);
    },
  );

  it("rejects options of the other input mode", () => {
    expect(problems("input", { url: "wss://feed.example:9443/a", first_message: "x" })).toEqual([]);
    expect(problems("input", { url: "wss://feed.example", path: "/a" })).toEqual([expect.stringMatching(/^path: /)]);
    expect(problems("input", { url: ":9000", first_message: "x" })).toEqual([
      expect.stringMatching(/^first_message: /),
    ]);
  });

  it("accepts null for optional fields", () => {
    const fields = [
      "path",
      "message_id_header",
      "routed_queue_capacity",
      "backlog",
      "execution_mode",
      "tls",
      "basic_auth",
    ];
    const nulls = Object.fromEntries(
      [...fields, "max_connections", "max_message_bytes", "ping_interval_ms"].map((name) => [name, null]),
    );
    expect(problems("input", { url: ":9000", ...nulls })).toEqual([]);
  });

  it("rejects two paths, and a certificate without its key", () => {
    expect(problems("input", { url: "ws://:9000/a", path: "/b" })).toEqual([
      expect.stringMatching(/^path: .*already contains a path/),
    ]);
    expect(problems("input", { url: "wss://:9000" })).toEqual([expect.stringMatching(/tls\.cert_file/)]);
    expect(problems("output", { url: "wss://hub", tls: { cert_file: "c.pem" } })).toEqual([
      expect.stringMatching(/tls\.key_file/),
    ]);
  });

  it.each([{ basic_auth: ["a"] }, { max_connections: 0 }, { routed_queue_capacity: 0 }, { execution_mode: "fast" }])(
    "rejects %j",
    (fields) => {
      expect(problems("input", { url: ":9000", ...fields })).toHaveLength(1);
    },
  );
});
