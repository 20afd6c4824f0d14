import { spawn, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bootstrap } from "../bootstrap.mjs";
import { root } from "../workspace.mjs";

export interface CommandResult {
  readonly code: number | null;
  /** Interleaved stdout and stderr. */
  readonly output: string;
}

/** Runs a command and captures its output. */
export function capture(
  command: string,
  args: readonly string[],
  cwd: string,
  env = process.env,
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"] });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text) => (output += text));
    child.on("error", reject);
    child.on("close", (code) => resolve({ code, output }));
  });
}

/** A disposable copy of this checkout, including uncommitted changes. */
export class WorkspaceCopy implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), "mqb-workspace-"));
  /** A copy starts without `dist` folders, so it cannot pack an outdated build. */
  private readonly env = { ...bootstrap({ build: false }), MQB_NO_BUILD: "", MQB_ALLOW_PACK: "1" };

  constructor() {
    const list = spawnSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], { cwd: root });
    if (list.status !== 0) throw new Error(`git ls-files: ${list.stderr}`);
    for (const path of list.stdout.toString("utf8").split("\0")) {
      if (path !== "" && existsSync(join(root, path))) cpSync(join(root, path), join(this.folder, path));
    }
    symlinkSync(join(root, ".cache"), join(this.folder, ".cache"));
  }

  run(command: string, ...args: readonly string[]): Promise<CommandResult> {
    return capture(command, args, this.folder, this.env);
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
