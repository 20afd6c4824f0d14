import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

type Manager = "npm" | "pnpm" | "yarn" | "bun";

const LOCK_FILES: readonly (readonly [string, Manager])[] = [
  ["pnpm-lock.yaml", "pnpm"],
  ["yarn.lock", "yarn"],
  ["bun.lock", "bun"],
  ["bun.lockb", "bun"],
  ["package-lock.json", "npm"],
];
const ADD: Readonly<Record<Manager, string>> = { npm: "npm i", pnpm: "pnpm add", yarn: "yarn add", bun: "bun add" };

/**
 * The command that installs a package. The package manager is inferred from the nearest lock file, or else from the
 * one that started this process.
 */
export function installCommand(packageName: string, environment: NodeJS.ProcessEnv, folder = process.cwd()): string {
  return `${ADD[lockedManager(folder) ?? callingManager(environment)]} ${packageName}`;
}

/** Matches scoped or hyphenated names, which ordinary words cannot be mistaken for. */
const INSTALL = /\binstall ((?:@[\w.-]+\/[\w.-]+|[a-z\d]+(?:-[a-z\d]+)+)(?: (?:or|and) @[\w.-]+\/[\w.-]+)*)/g;

/** Appends the matching command to each "install PACKAGE" in a message. */
export function withInstallCommands(text: string, environment: NodeJS.ProcessEnv, folder?: string): string {
  return text.replace(INSTALL, (written, packages: string, offset: number) => {
    // An error that another process reported already has its command.
    if (/^(?::|, e\.g\.) `/.test(text.slice(offset + written.length))) return written;

    const [first = "", ...others] = packages.split(" or ");
    const command = installCommand(first.replaceAll(" and ", " "), environment, folder);
    return others.length === 0 ? `${written}: \`${command}\`` : `${written}, e.g. \`${command}\``;
  });
}

function lockedManager(folder: string): Manager | undefined {
  for (let at = resolve(folder); ; at = dirname(at)) {
    const found = LOCK_FILES.find(([file]) => existsSync(join(at, file)));
    if (found) return found[1];
    if (at === dirname(at)) return undefined;
  }
}

function callingManager(environment: NodeJS.ProcessEnv): Manager {
  const name = /^(\w+)\//.exec(environment["npm_config_user_agent"] ?? "")?.[1];
  return name === "pnpm" || name === "yarn" || name === "bun" ? name : "npm";
}
