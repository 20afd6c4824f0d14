import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { TestModule } from "vitest/node";
import SummaryReporter from "../testing/summary-reporter.ts";

const HOOK_ERROR = { message: "a hook failed" };

/** The parts of a finished test file that the reporter reads. */
function testFile(
  states: readonly string[],
  errorCounts: { file?: number; suites?: readonly number[] } = {},
): TestModule {
  const errors = (count = 0) => ({ errors: () => new Array(count).fill(HOOK_ERROR) });
  const module = { type: "module", relativeModuleId: "a.test.ts" };
  const named = { module, fullName: "it" };
  const wrong = { message: "it is wrong\nhere" };
  return {
    ...module,
    ...errors(errorCounts.file),
    children: {
      allTests: () => states.map((state) => ({ type: "test", ...named, result: () => ({ state, errors: [wrong] }) })),
      allSuites: () => (errorCounts.suites ?? []).map((count) => ({ type: "suite", ...named, ...errors(count) })),
    },
  } as unknown as TestModule;
}

describe("the closing line of a test run", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "mqb-summary-"));
    vi.stubEnv("MQB_TEST_SUMMARY", undefined);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const linesOf = (...run: Parameters<SummaryReporter["onTestRunEnd"]>): string[] => {
    const log = vi.spyOn(console, "log").mockReturnValue();
    log.mockClear();
    new SummaryReporter().onTestRunEnd(...run);
    return log.mock.calls.map(([line]) => String(line).trim());
  };
  const lineOf = (...run: Parameters<SummaryReporter["onTestRunEnd"]>): string => linesOf(...run).at(-1) ?? "";

  it("adds up the tests of all files; what never capture counts as skipped", () => {
    const files = [testFile(["passed", "failed", "skipped"]), testFile(["passed", "pending"])];
    expect(lineOf(files)).toBe("2 passed, 1 failed, 2 skipped");
  });

  it("counts a file that does not load, a hook that fails and an error outside of tests", () => {
    expect(lineOf([testFile([], { file: 2 })])).toBe("0 passed, 1 failed, 0 skipped");
    expect(lineOf([testFile(["skipped"], { suites: [0, 1] })])).toBe("0 passed, 1 failed, 1 skipped");
    expect(lineOf([testFile(["passed"])], [HOOK_ERROR])).toBe("1 passed, 1 failed, 0 skipped");
  });

  it("follows one line per failure with its location and message", () => {
    const files = [testFile(["passed", "failed"]), testFile([], { file: 1, suites: [1] })];
    expect(linesOf(files, [HOOK_ERROR]).slice(0, -1)).toEqual([
      "FAILED: outside of any test: a hook failed",
      "FAILED: a.test.ts > it: it is wrong | here",
      "FAILED: a.test.ts: a hook failed",
      "FAILED: a.test.ts > it: a hook failed",
    ]);
  });

  it("keeps the start and the end of a long message", () => {
    const [line] = linesOf([], [{ message: `mqb copy\n${"a note\n".repeat(500)}error: the cause` }]);
    expect(line).toMatch(/^FAILED: outside of any test: mqb copy \| .{600,700} \| error: the cause$/);
  });

  it("goes to a file for a caller that adds its own failures", () => {
    const file = join(folder, "summary");
    vi.stubEnv("MQB_TEST_SUMMARY", file);

    expect(lineOf([testFile(["passed", "failed"])])).toBe("");
    expect(process.env["MQB_TEST_SUMMARY"]).toBeUndefined();
    expect(JSON.parse(readFileSync(file, "utf8"))).toEqual({
      passed: 1,
      skipped: 0,
      failures: ["a.test.ts > it: it is wrong | here"],
    });
  });
});
