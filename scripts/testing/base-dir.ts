import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A `baseDir` that is removed after the test, so that a bridge writes no route folders into the checkout. */
export function temporaryBaseDir(): string {
  const path = mkdtempSync(join(tmpdir(), "mqb-test-"));
  onTestFinished(() => rm(path, { recursive: true, force: true, maxRetries: 3 }));
  return path;
}
