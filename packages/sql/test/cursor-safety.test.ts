import type { CheckContext } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { check } from "../src/check.ts";
import type { SqlxConfig } from "../src/config.ts";

const drivers = {
  postgres: { dialect: "postgres", reportsWriters: true, singleWriter: false },
  mysql: { dialect: "mysql", reportsWriters: false, singleWriter: false },
  sqlite: { dialect: "sqlite", reportsWriters: false, singleWriter: true },
};

function codes(
  scheme: keyof typeof drivers,
  config: Readonly<Record<string, unknown>>,
  context: Partial<CheckContext> = {},
): string[] {
  const driver = { bulkCopy: false, unused: [], validateUrl: () => undefined, ...drivers[scheme] };
  const options = { url: `${scheme}://h/d`, table: "t", cursor_column: "id", cursor_id: "c", ...config };
  const at = { side: "input", draining: false, service: () => driver, ...context } as unknown as CheckContext;
  return check(options as unknown as SqlxConfig, at).map(
    ({ level, path, code }) => `${level} ${path.join(".")} ${code}`,
  );
}

describe("a cursor", () => {
  it("that can skip rows causes a warning unless cursor_safety is set", () => {
    for (const scheme of ["postgres", "mysql"] as const) {
      expect(codes(scheme, {})).toEqual(["warning cursor_column MQB_SQL_CURSOR_UNSAFE"]);
      expect(codes(scheme, { cursor_safety: "none" })).toEqual([]);
      expect(codes(scheme, { cursor_safety: "lag", cursor_lag_ms: 1000 })).toEqual([]);
    }
    expect(codes("postgres", { cursor_safety: "snapshot" })).toEqual([]);
  });

  it("causes no warning if rows are committed in order, or there is no later read", () => {
    expect(codes("sqlite", {})).toEqual([]);
    const once = codes("postgres", { cursor_id: null }, { draining: true });
    expect(once).toEqual(["note cursor_column MQB_SQL_NO_CURSOR_ID"]);
  });

  it.each([
    ["mysql", { cursor_safety: "snapshot" }, "MQB_SQL_UNSUPPORTED"],
    ["sqlite", { cursor_safety: "snapshot" }, "MQB_SQL_UNSUPPORTED"],
    ["postgres", { cursor_safety: "lag" }, "MQB_SQL_OPTION_REQUIRED"],
    ["postgres", { cursor_safety: "snapshot", cursor_lag_ms: 5 }, "MQB_SQL_OPTION_REQUIRED"],
  ] as const)("of %s with %j is rejected", (scheme, config, code) => {
    const found = codes(scheme, config);
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(new RegExp(`^error cursor_.* ${code}$`));
  });

  it("is required by cursor_safety", () => {
    const found = codes("postgres", { cursor_column: null, cursor_id: null, cursor_safety: "snapshot" });
    expect(found).toEqual(["error cursor_safety MQB_SQL_OPTION_REQUIRED"]);
  });
});
