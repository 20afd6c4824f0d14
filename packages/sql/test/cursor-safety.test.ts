import type { CheckContext } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { check } from "../src/check/check.ts";
import type { SqlxConfig } from "../src/options/config.ts";

function codes(
  scheme: string,
  config: Readonly<Record<string, unknown>>,
  context: Partial<CheckContext> = {},
): string[] {
  const driver = { validateUrl: () => undefined, dialect: { name: scheme } };
  const options = { url: `${scheme}://h/d`, table: "t", cursor_column: "id", cursor_id: "c", ...config };
  const at = { side: "input", service: () => driver, ...context } as unknown as CheckContext;
  return check(options as unknown as SqlxConfig, at).map(
    ({ level, path, code }) => `${level} ${path.join(".")} ${code}`,
  );
}

describe("a cursor", () => {
  it.each(["postgres", "mysql", "sqlite"])("of %s accepts every cursor_safety without a warning", (scheme) => {
    expect(codes(scheme, {})).toEqual([]);
    expect(codes(scheme, { cursor_safety: "none" })).toEqual([]);
    expect(codes(scheme, { cursor_safety: "lag", cursor_lag_ms: 1000 })).toEqual([]);
    expect(codes(scheme, { cursor_safety: "snapshot", cursor_column: "tenant,id" })).toEqual([]);
  });

  it("without cursor_id causes a note", () => {
    const once = codes("postgres", { cursor_id: null }, { drain: {} });
    expect(once).toEqual(["note cursor_column MQB_SQL_NO_CURSOR_ID"]);
  });

  it.each([
    ["postgres", { cursor_safety: "none", cursor_wait_ms: 5 }, "MQB_INVALID_CONFIG"],
    ["postgres", { cursor_safety: "lag" }, "MQB_INVALID_CONFIG"],
    ["postgres", { cursor_safety: "snapshot", cursor_lag_ms: 5 }, "MQB_INVALID_CONFIG"],
  ] as const)("of %s with %j is rejected", (scheme, config, code) => {
    const found = codes(scheme, config);
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(new RegExp(`^error cursor_.* ${code}$`));
  });

  it("is required by cursor_safety", () => {
    const found = codes("postgres", { cursor_column: null, cursor_id: null, cursor_safety: "snapshot" });
    expect(found).toEqual(["error cursor_safety MQB_INVALID_CONFIG"]);
  });
});
