import { deepEqual, equal, rejects } from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message, type Plugin } from "@mqb/core/plugin";
import { TempDir } from "./process/temp-dir.ts";
import { drainReadOnly } from "./read-only.ts";
import { type Runner, registerSuite, type Scenario } from "./suite.ts";

/** A connector that stores messages in local files. Paths in the endpoints are relative. */
export interface LocalFilesUnderTest {
  readonly plugin: Plugin;
  /** An output that creates its files. */
  readonly output: unknown;
  /** An input that would consume what `output` wrote. */
  readonly input: unknown;
}

const TIMEOUT_MS = 120_000;
const GROUP_AND_OTHERS = 0o077;
/** SQLite creates these even for a reader. */
const JOURNAL_FILE = /-(?:wal|shm)$/;

/**
 * Registers tests for dry runs, the permissions of dead letters and protected paths.
 *
 * @example
 * testLocalFiles({ describe, it }, { plugin, output: { acme: { path: "db" } }, input: { acme: { path: "db" } } });
 */
export function testLocalFiles(runner: Runner, subject: LocalFilesUnderTest): void {
  const { plugin, input, output } = subject;
  const write = async (baseDir: string, assertWritable?: (path: string) => void): Promise<void> => {
    const bridge = createBridge({ registry: createRegistry([plugin]), baseDir, assertWritable });
    const publisher = await bridge.openPublisher(output, { storesDeadLetters: true });
    await publisher.send(batchOf([new Message("a"), new Message("b")]), new AbortController().signal);
    await publisher.close();
  };
  const scenarios: Scenario<LocalFilesUnderTest, TempDir>[] = [
    {
      name: "a dry run delivers the messages and changes no file",
      async run(dir) {
        await rejects(drainReadOnly([plugin], input, dir.path));
        deepEqual(filesIn(dir), []);
        await write(dir.path);
        const files = (): string[] => filesIn(dir).filter((name) => !JOURNAL_FILE.test(name));
        const before = files();
        for (let run = 0; run < 2; run++) equal((await drainReadOnly([plugin], input, dir.path)).length, 2);
        deepEqual(files(), before);
      },
    },
    {
      name: "only the owner can read dead letters",
      skipReason: () => (process.platform === "win32" ? "Windows has no permission bits" : undefined),
      async run(dir) {
        await write(dir.path);
        for (const name of filesIn(dir)) equal(statSync(dir.file(name)).mode & GROUP_AND_OTHERS, 0, name);
      },
    },
    {
      name: "creates nothing at a path that the host protects",
      async run(dir) {
        const forbid = (): never => {
          throw new Error("protected");
        };
        await rejects(write(dir.path, forbid));
        deepEqual(filesIn(dir), []);
      },
    },
  ];
  const title = `the local files of ${plugin.name}`;
  registerSuite(runner, { title, subject, scenarios, timeoutMs: TIMEOUT_MS, lab: () => TempDir.create() });
}

function filesIn(dir: TempDir): string[] {
  return readdirSync(dir.path, { recursive: true, encoding: "utf8" });
}
