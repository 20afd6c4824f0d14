import { mkdirSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { installCommand, withInstallCommands } from "../src/plugins/install-command.ts";
import { scratchFolder } from "./support.ts";

const scratch = scratchFolder();
/** Directories below the root may contain unrelated lock files. */
const ROOT = parse(scratch.path).root;
afterAll(() => scratch.remove());

function project(name: string, file: string): string {
  const folder = join(scratch.path, name);
  mkdirSync(join(folder, "deep", "er"), { recursive: true });
  writeFileSync(join(folder, file), "");
  return join(folder, "deep", "er");
}

describe("the install command", () => {
  it.each([
    ["package-lock.json", "npm i @mqb/kafka"],
    ["pnpm-lock.yaml", "pnpm add @mqb/kafka"],
    ["yarn.lock", "yarn add @mqb/kafka"],
    ["bun.lock", "bun add @mqb/kafka"],
    ["bun.lockb", "bun add @mqb/kafka"],
  ])("follows a %s in a parent directory", (file, command) => {
    expect(installCommand("@mqb/kafka", { npm_config_user_agent: "cargo/1" }, project(file, file))).toBe(command);
  });

  it.each([
    ["pnpm/10.34.9 npm/? node/v20", "pnpm add @mqb/kafka"],
    ["yarn/4.1.0 npm/?", "yarn add @mqb/kafka"],
    ["bun/1.2.0", "bun add @mqb/kafka"],
    ["npm/10.8.2 node/v20", "npm i @mqb/kafka"],
    [undefined, "npm i @mqb/kafka"],
  ])("without a lock file follows the calling package manager: %s", (agent, command) => {
    const environment = agent === undefined ? {} : { npm_config_user_agent: agent };
    expect(installCommand("@mqb/kafka", environment, ROOT)).toBe(command);
  });
});

describe("a message", () => {
  const render = (text: string): string => withInstallCommands(text, {}, ROOT);

  it("gets the command after each package to install", () => {
    expect(render("unknown; install @mqb/kafka")).toBe("unknown; install @mqb/kafka: `npm i @mqb/kafka`");
    expect(render("install lz4-napi, or use another codec")).toBe(
      "install lz4-napi: `npm i lz4-napi`, or use another codec",
    );
  });

  it("gets one command if there are alternative packages", () => {
    expect(render("install @mqb/postgres or @mqb/mysql")).toBe(
      "install @mqb/postgres or @mqb/mysql, e.g. `npm i @mqb/postgres`",
    );
  });

  it("is unchanged if it names no package", () => {
    const text = "install a version of it that is compatible with this mqb, or update mqb; install it well-known";
    expect(render(text)).toBe(text);
  });
});

it.each(["install @mqb/verify", "install @mqb/http and @mqb/download", "install @mqb/mysql or @mqb/sqlite"])(
  "adds the command to a relayed error only once: %s",
  (hint) => {
    const reported = withInstallCommands(hint, {});
    expect(reported).not.toBe(hint);
    expect(withInstallCommands(reported, {})).toBe(reported);
  },
);
