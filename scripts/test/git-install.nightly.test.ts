import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { pluginPackages, root, workspacePackages } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const TIMEOUT_MS = 900_000;
const MAX_MEGABYTES = 250;

// npm clones the repository, so this tests the last commit.
it("npm installs the command with every plugin from a git URL", { timeout: TIMEOUT_MS }, async () => {
  const project = mkdtempSync(join(tmpdir(), "mqb-git-"));
  onTestFinished(() => rmSync(project, { recursive: true }));
  writeFileSync(join(project, "package.json"), "{}");
  cpSync(join(root, "examples/quick-start"), join(project, "examples/quick-start"), { recursive: true });

  const { MQB_NO_BUILD: _, ...env } = process.env;
  const succeed = async (command: string, ...args: string[]): Promise<string> => {
    const { code, output } = await capture(command, args, project, env);
    expect(code, output).toBe(0);
    return output;
  };

  await succeed("npm", "install", `git+${pathToFileURL(root).href}`);
  expect(Number.parseInt(await succeed("du", "-sm", "node_modules"), 10)).toBeLessThan(MAX_MEGABYTES);

  const plugins = await succeed("npx", "mqb", "plugins", "list");
  for (const { name, manifest } of pluginPackages(workspacePackages()))
    if (!manifest.private) expect(plugins).toContain(name);

  await succeed("npx", "mqb", "run", "examples/quick-start/mqb.yaml", "--no-metrics");
  expect(await succeed("npx", "mqb", "copy", "sqlite://shop.db?table=orders", "-")).toContain("Grace");
});
