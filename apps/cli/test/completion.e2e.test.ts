import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { folderPerTest } from "./support/folder.ts";

const folder = folderPerTest();

function isInstalled(shell: string): boolean {
  try {
    execFileSync(shell, ["--version"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

function shell(program: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { cwd: folder.path }, (error, stdout, stderr) =>
      error ? reject(new Error(`${error.message}\n${stderr}`)) : resolve(stdout),
    );
  });
}

beforeEach(async () => {
  for (const name of ["bash", "zsh", "fish"])
    folder.write(`mqb.${name}`, (await folder.mqb(["completion", name])).stdout);
});

/** The candidates that bash offers for the last word. */
async function offered(...words: string[]): Promise<string[]> {
  const script = `source "$1"; shift; COMP_WORDS=(mqb "$@"); COMP_CWORD=$(( \${#COMP_WORDS[@]} - 1 )); _mqb; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const out = await shell("bash", ["-c", script, "bash", join(folder.path, "mqb.bash"), ...words]);
  return out.split("\n").filter((line) => line !== "");
}

describe("bash completes", () => {
  it("commands", async () => {
    expect(await offered("co")).toContain("copy");
  });

  it("the options of the current command", async () => {
    expect((await offered("copy", "--dr")).sort()).toEqual(["--drain"]);
    expect(await offered("run", "--fil")).toEqual([]);
    expect(await offered("--no-")).toEqual(expect.arrayContaining(["--no-ui"]));
    expect(await offered("--color", "never", "check", "--str")).toEqual(["--strict"]);
  });

  it("the second word of a command, and its flags", async () => {
    expect((await offered("plugins", "")).sort()).toEqual(["info", "list"]);
    expect(await offered("plugins", "info", "file", "--js")).toEqual(["--json"]);
  });

  it("the choices of an option and of an argument", async () => {
    expect(await offered("run", "--color", "a")).toEqual(["auto", "always"]);
    expect(await offered("completion", "z")).toEqual(["zsh"]);
  });
});

it.runIf(isInstalled("zsh"))("zsh loads and registers the script", async () => {
  const script = `autoload -U compinit; compinit -u -d ./dump; source ./mqb.zsh; print -r -- $_comps[mqb]`;
  expect((await shell("zsh", ["-f", "-c", script])).trim()).toContain("_mqb");
});

it.runIf(isInstalled("fish"))("fish completes commands, flags and choices", async () => {
  const complete = async (line: string): Promise<string[]> => {
    const out = await shell("fish", ["--no-config", "-c", `source ./mqb.fish; complete -C '${line}'`]);
    return out
      .split("\n")
      .map((one) => one.split("\t")[0]!)
      .filter((one) => one !== "");
  };
  expect(await complete("mqb ch")).toEqual(["check", "checkpoint"]);
  expect(await complete("mqb copy --dr")).toEqual(["--drain"]);
  expect(await complete("mqb plugins ")).toEqual(expect.arrayContaining(["info", "list"]));
});
