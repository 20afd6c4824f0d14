import type { CheckContext, Diagnostic } from "@mqb/core/plugin";
import { afterEach, describe, expect, it, vi } from "vitest";
import { type DeduplicationConfig, deduplicationSchema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { open } from "./setup.ts";

const context = { route: "r", service: () => ({}) } as unknown as CheckContext;

function diagnostics(config: Partial<DeduplicationConfig>): readonly Diagnostic[] {
  const settings = deduplicationSchema.parse({ ttl_seconds: 60, ...config });
  return plugin.middlewares!["deduplication"]!.check!(settings, context);
}

const codes = (config: Partial<DeduplicationConfig>) =>
  diagnostics(config).map(({ level, path, code }) => `${level} ${path.join(".")} ${code}`);

afterEach(() => vi.unstubAllEnvs());

describe("a configuration", () => {
  it.each<[config: Partial<DeduplicationConfig>, expected: string, reason?: string]>([
    [{}, "error  MQB_INVALID_CONFIG", "requires store or sled_path"],
    [{ store: "memory:", sled_path: "/d" }, "error  MQB_INVALID_CONFIG", "cannot be combined"],
    [{ store: "memory://?max_keys=0" }, "error store MQB_INVALID_URL"],
    [{ store: "memory://?keys=1" }, "error store MQB_INVALID_URL"],
    [{ store: "sled:///d?durable=yes" }, "error store MQB_INVALID_URL"],
    [{ store: "file://host/d" }, "error store MQB_INVALID_URL"],
    [{ store: "sled://" }, "error store MQB_INVALID_URL"],
    [
      { store: "sqlite:x.db", replay_response: true },
      "error replay_response MQB_INVALID_CONFIG",
      "a store that keeps replies",
    ],
    [{ store: "memory:", key: "${payload:n" }, "error key MQB_INVALID_CONFIG", "cannot tell messages apart"],
    [{ store: "memory:", key: "constant" }, "error key MQB_INVALID_CONFIG", "cannot tell messages apart"],
    [{ store: "memory:", key: "${gen:uuid}" }, "error key MQB_INVALID_CONFIG", "cannot tell messages apart"],
    [
      { store: "memory:", key: "${env:NOT_SET_ANYWHERE}${payload:n}" },
      "error key MQB_INVALID_CONFIG",
      "cannot tell messages apart",
    ],
    [{ store: "memory:", key: ["a", "b"] }, "error key MQB_INVALID_CONFIG", "cannot tell messages apart"],
    [{ store: "memory:", key: "${payload:a}|${payload:b}" }, "note key MQB_DEDUP_KEY_AMBIGUOUS"],
  ])("%j: %s", (config, expected, reason = "") => {
    expect(codes(config)).toEqual([expected]);
    expect(diagnostics(config)[0]!.message).toContain(reason);
  });

  it.each([
    { store: "memory://orders?max_keys=5000000" },
    { store: "sled:///var/lib/d?durable=true" },
    { store: "/var/lib/d" },
    { store: "relative/d" },
    { store: "redis://h/0" },
    { sled_path: "/var/lib/d" },
    { store: "file:///var/lib/d" },
    { store: "postgres://localhost/etl/seen" },
    { store: "mariadb://localhost/etl" },
    { store: "sqlite:///var/lib/d.db?mode=rwc" },
    { store: "memory:", key: "${payload:a}" },
    { store: "memory:", key: ["${payload:a}", "${metadata:b}"] },
    { store: "memory:", key: "prefix-${message:id}", replay_response: true },
  ])("%j is valid", (config) => {
    expect(diagnostics(config)).toEqual([]);
  });

  it("proposes the list for a key of several parts", () => {
    const [note] = diagnostics({ store: "memory:", key: "${payload:a}-${payload:b}" });
    expect(note!.hint).toContain('key: ["${payload:a}", "${payload:b}"]');
  });

  it.each([{ store: "memory:" }, { store: "memory:", ttl_seconds: 0 }, { store: "memory:", ttl_seconds: 1.5 }])(
    "is rejected without a valid TTL: %j",
    (config) => {
      expect(deduplicationSchema.safeParse(config).success).toBe(false);
    },
  );
});

describe("a store in memory", () => {
  it("has the route's name unless it is given one", async () => {
    const { context: one } = await open({ store: "memory://" }, { route: "a" });
    expect(one.scope.local("@mqb/dedup:memory:a", () => undefined)).toBeDefined();
    expect(one.scope.local("@mqb/dedup:memory:", () => undefined)).toBeUndefined();
  });
});
