import { appendFileSync, writeFileSync } from "node:fs";
import type { Reporter, TestCase, TestModule, TestSuite } from "vitest/node";

/**
 * Prints one line per failure, then `N passed, N failed, N skipped`. Load errors, hook failures and unhandled errors
 * count as one failure each. If MQB_TEST_SUMMARY names a file, writes them to it as JSON instead.
 * If MQB_TEST_TIMES names a file, appends a line `SECONDS FILE` to it for each test file.
 */
export default class SummaryReporter implements Reporter {
  private readonly file = process.env["MQB_TEST_SUMMARY"];
  private readonly timesFile = process.env["MQB_TEST_TIMES"];

  constructor() {
    // Nested test runs must not write to the same file.
    delete process.env["MQB_TEST_SUMMARY"];
    delete process.env["MQB_TEST_TIMES"];
  }

  onTestModuleEnd(module: TestModule): void {
    if (!this.timesFile) return;
    const { collectDuration, duration } = module.diagnostic();
    appendFileSync(this.timesFile, `${Math.round((collectDuration + duration) / 1000)} ${module.relativeModuleId}\n`);
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[] = []): void {
    const count = { passed: 0, failed: 0, skipped: 0, pending: 0 };
    const failures = unhandled.map((error) => `outside of any test: ${headline(error)}`);
    for (const module of modules) {
      for (const test of module.children.allTests()) {
        count[test.result().state] += 1;
        if (test.result().state === "failed") failures.push(describe(test, test.result().errors ?? []));
      }
      for (const suite of [module, ...module.children.allSuites()]) {
        const errors = suite.errors();
        if (errors.length === 0) continue;
        count.failed += 1;
        failures.push(describe(suite, errors));
      }
    }
    count.failed += unhandled.length;
    const { passed, failed } = count;
    const skipped = count.skipped + count.pending;
    if (this.file) {
      writeFileSync(this.file, JSON.stringify({ passed, skipped, failures }));
      return;
    }
    for (const failure of failures) console.log(`FAILED: ${failure}`);
    console.log(`\n${passed} passed, ${failed} failed, ${skipped} skipped`);
  }
}

function describe(it: TestCase | TestModule | TestSuite, errors: readonly unknown[]): string {
  const where = it.type === "module" ? it.relativeModuleId : `${it.module.relativeModuleId} > ${it.fullName}`;
  return `${where}: ${headline(errors[0])}`;
}

/** An error message on one line. A long one keeps its end, where a failed command prints its error. */
function headline(error: unknown): string {
  const message = typeof error === "object" && error !== null && "message" in error ? error.message : error;
  const line = String(message)
    .trim()
    .replace(/\s*\n\s*/g, " | ");
  return line.length > 700 ? `${line.slice(0, 200)} … ${line.slice(-500)}` : line;
}
