import { EventEmitter } from "node:events";
import { copyFile, symlink } from "node:fs/promises";
import { Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { main } from "@mqb/cli";
import { TempDir } from "@mqb/testkit";
import { onTestFinished } from "vitest";

const inPackage = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));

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
    let output = "";
    const events = new EventEmitter();
    const stream = new Writable({
      write(chunk, _encoding, callback) {
        output += String(chunk);
        events.emit("write");
        callback();
      },
    });
    const controller = new AbortController();
    const environment = { ...variables, XDG_RUNTIME_DIR: folder.path, XDG_STATE_HOME: folder.path, RUST_LOG: "debug" };
    const streams = { stdout: () => stream, stderr: () => stream, terminal: false };
    const done = main({ argv, environment, cwd: folder.path, stop: controller.signal, ...streams }).then((code) => ({
      code,
      output,
    }));
    const stop = () => {
      controller.abort();
      return done;
    };
    running.push(stop);

    /** Rejects if the command ends first. */
    const waitFor = (pattern: RegExp): Promise<void> =>
      new Promise((resolve, reject) => {
        const check = (): void => void (pattern.test(output) && resolve());
        events.on("write", check);
        check();
        void done.then(() => reject(new Error(`ended before ${pattern} appeared:\n${output}`)));
      });
    return { done, stop, waitFor };
  };
  return { folder, start, run: (...parameters: Parameters<typeof start>) => start(...parameters).done };
}
