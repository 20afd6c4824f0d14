import { copyFile, symlink } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { TempDir } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { type MainResult, startMain } from "../../../../apps/cli/test/support/main.ts";

const inPackage = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));

const joinOutput = ({ code, stdout, stderr }: MainResult) => ({ code, output: stdout + stderr });

/** A temporary project that has the plugins of this package, and runs the CLI in this process. */
export async function createWorkspace() {
  const folder = await TempDir.create();
  await copyFile(inPackage("package.json"), folder.file("package.json"));
  await symlink(inPackage("node_modules"), folder.file("node_modules"));
  await folder.write("in.jsonl", '{"id":1}\n');

  const running: (() => Promise<unknown>)[] = [];
  onTestFinished(async () => {
    for (const stop of running) await stop();
    await folder.remove();
  });

  const start = (argv: readonly string[], variables: Readonly<Record<string, string>> = {}) => {
    const env = { ...variables, XDG_RUNTIME_DIR: folder.path, XDG_STATE_HOME: folder.path, RUST_LOG: "debug" };
    const command = startMain(argv, { cwd: folder.path, env });
    const stop = () => command.stop().then(joinOutput);
    running.push(stop);
    return { ...command, done: command.done.then(joinOutput), stop };
  };
  return { folder, start, run: (...parameters: Parameters<typeof start>) => start(...parameters).done };
}
