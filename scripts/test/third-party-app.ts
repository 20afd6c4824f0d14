import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../workspace.mjs";
import { type CommandResult, capture } from "./workspace-copy.ts";

/** The packages that the guides tell a plugin author to install. */
export const AUTHOR_PACKAGES = "@mqb/cli @mqb/net @mqb/sdk @mqb/testkit";

export function readGuide(page: string): string {
  return readFileSync(join(root, "docs/extend", page), "utf8");
}

/** A project outside the workspace that installs packed packages with npm, as a user does. */
export class ThirdPartyApp implements Disposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "mqb-third-party-")));

  /** Creates the package of a guide by running its first shell block, with this repository as the clone. */
  async followGuide(guide: string): Promise<void> {
    const [, commands] = /^```sh\n(.*?)^```$/ms.exec(readGuide(guide))!;
    await this.sh(commands!.replaceAll("/path/to/clone", `"${root}"`));
  }

  /** Runs a shell command and returns its output. Throws if it fails. */
  async sh(command: string): Promise<string> {
    const { code, output } = await capture("sh", ["-ec", command], this.folder, { ...process.env, NO_COLOR: "1" });
    if (code !== 0) throw new Error(`${command} exited with ${code}:\n${output}`);
    return output;
  }

  /** Runs `npm install` with the packed @mqb packages. The shell expands `args`. */
  async install(args = ""): Promise<void> {
    await this.sh(`node "${root}/scripts/install-packed.mjs" ${args}`);
  }

  /** Adds a dependency directly to node_modules, without a registry. */
  addPackage(name: string, manifest: object, files: Readonly<Record<string, string>>): void {
    const own = {
      name,
      version: "1.0.0",
      type: "module",
      exports: { ".": "./index.js", "./package.json": "./package.json" },
    };
    this.write(`node_modules/${name}/package.json`, { ...own, ...manifest });
    for (const [file, text] of Object.entries(files)) this.write(`node_modules/${name}/${file}`, text);
    const app = JSON.parse(readFileSync(join(this.folder, "package.json"), "utf8"));
    this.write("package.json", { ...app, dependencies: { ...app.dependencies, [name]: "1.0.0" } });
  }

  removePackage(name: string): void {
    rmSync(join(this.folder, "node_modules", name), { recursive: true });
    const app = JSON.parse(readFileSync(join(this.folder, "package.json"), "utf8"));
    delete app.dependencies[name];
    this.write("package.json", app);
  }

  copy(from: string, to: string): void {
    cpSync(from, join(this.folder, to), { recursive: true });
  }

  write(path: string, content: string | object): void {
    mkdirSync(join(this.folder, path, ".."), { recursive: true });
    writeFileSync(
      join(this.folder, path),
      typeof content === "string" ? content : JSON.stringify(content, undefined, 2),
    );
  }

  read(path: string): string {
    return readFileSync(join(this.folder, path), "utf8");
  }

  /** The installed `mqb`. */
  mqb(...args: readonly string[]): Promise<CommandResult> {
    return capture(join(this.folder, "node_modules/.bin/mqb"), args, this.folder);
  }

  node(...args: readonly string[]): Promise<CommandResult> {
    return capture(process.execPath, args, this.folder);
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
