import { readFileSync } from "node:fs";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** Lines of `SECONDS FILE`, longest first. CONTRIBUTING.md shows how to record them again. */
const SLOW_FILES = new URL("slow-files.txt", import.meta.url);

/**
 * Starts the files that are known to be slow first, so that a run does not end with one busy worker. The others follow in
 * Vitest's order. Vitest sorts by duration too, but a fresh clone has no earlier run to take it from.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const slowPaths = readFileSync(SLOW_FILES, "utf8").match(/\S+\.test\.ts/g) ?? [];
    const slow = slowPaths.flatMap((path) => files.filter(({ moduleId }) => moduleId.endsWith(`/${path}`)));
    const others = files.filter((file) => !slow.includes(file));

    return [...slow, ...(await super.sort(others))];
  }
}
