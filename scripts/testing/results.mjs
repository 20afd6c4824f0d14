import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { tryRun } from "../bootstrap.mjs";
import { root } from "../workspace.mjs";

/** The combined counts of several Vitest runs and other steps. */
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
   * Runs a command and adds the counts that the summary reporter writes to `files`. A missing file is a failure, and so
   * is a non-zero exit code that no failed test explains.
   * @param {string[]} files
   * @param {() => number | string} command returns the exit code
   */
  collect(files, command) {
    for (const file of files) {
      mkdirSync(dirname(file), { recursive: true });
      rmSync(file, { force: true });
    }
    const failedBefore = this.failed;
    const status = command();
    for (const file of files) {
      if (!existsSync(file)) {
        this.fail(`the test run did not finish: ${relative(root, file)} is missing`);
        continue;
      }
      for (const line of readFileSync(file, "utf8").trim().split("\n")) {
        const { passed, skipped, failures } = JSON.parse(line);
        this.passed += passed;
        this.skipped += skipped;
        for (const failure of failures) this.fail(failure);
      }
    }
    if (status !== 0 && this.failed === failedBefore) this.fail(`the test run exited with ${status}`);
  }

  /** One line per failure or skipped package, then the totals. */
  format() {
    return [...this.#lines, `${this.passed} passed, ${this.failed} failed, ${this.skipped} skipped`].join("\n");
  }
}

/**
 * The file that holds a package's counts for a task.
 * @param {string} folder
 * @param {string} task
 */
export function resultsFile(folder, task) {
  return join(root, folder, ".cache", `${task.replaceAll(":", "-")}.json`);
}

/**
 * Runs Vitest in the workspace root and adds its counts to `results`.
 * @param {string[]} args
 * @param {string} file see {@link resultsFile}
 * @param {NodeJS.ProcessEnv} env
 * @param {Results} results
 */
export function runVitest(args, file, env, results) {
  results.collect([file], () => tryRun("vitest", ["run", ...args], { ...env, MQB_TEST_SUMMARY: file }));
}
