import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tryRun } from "../bootstrap.mjs";

/** The counts of a test command, including failures outside Vitest, such as a server that does not start. */
export class Results {
  passed = 0;
  failed = 0;
  skipped = 0;
  /** @type {string[]} */
  #lines = [];

  get total() {
    return this.passed + this.failed + this.skipped;
  }

  /** @param {Results} other */
  add(other) {
    this.passed += other.passed;
    this.failed += other.failed;
    this.skipped += other.skipped;
    this.#lines.push(...other.#lines);
  }

  /** @param {string} reason */
  fail(reason) {
    this.failed += 1;
    this.#lines.push(`FAILED: ${reason}`);
  }

  /** @param {string} reason */
  skip(reason) {
    this.skipped += 1;
    this.#lines.push(`SKIPPED: ${reason}`);
  }

  /**
   * Adds the counts of a Vitest run. A missing summary is a failure, and so is an exit code that no failed test explains.
   * @param {number | string} status the exit code or signal
   * @param {{ passed: number, skipped: number, failures: string[] } | undefined} summary from the summary reporter
   */
  addRun(status, summary) {
    if (summary === undefined) {
      this.fail(`the test run did not finish (${status})`);
      return;
    }

    this.passed += summary.passed;
    this.skipped += summary.skipped;
    for (const failure of summary.failures) this.fail(failure);
    if (status !== 0 && summary.failures.length === 0) this.fail(`the test run exited with ${status}`);
  }

  /** One line per failure or skipped package, then the totals. */
  format() {
    return [...this.#lines, `${this.passed} passed, ${this.failed} failed, ${this.skipped} skipped`].join("\n");
  }
}

/**
 * Runs test files in one Vitest process, and adds its counts to `results`.
 * @param {string[]} files relative to the root
 * @param {NodeJS.ProcessEnv} env
 * @param {Results} results
 * @param {string[]} [options] for Vitest
 */
export function runVitest(files, env, results, options = []) {
  if (files.length === 0) return;

  const folder = mkdtempSync(join(tmpdir(), "mqb-vitest-"));
  const summaryFile = join(folder, "summary.json");
  const status = tryRun("vitest", ["run", ...options, ...files], { ...env, MQB_TEST_SUMMARY: summaryFile });

  results.addRun(status, existsSync(summaryFile) ? JSON.parse(readFileSync(summaryFile, "utf8")) : undefined);
  rmSync(folder, { recursive: true });
}
