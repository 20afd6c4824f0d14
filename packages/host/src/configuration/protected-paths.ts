import { type BigIntStats, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, delimiter, dirname, join, resolve, sep } from "node:path";
import { hostErrors } from "../errors.ts";

/** Files that mqb or Node.js finds by name, in whichever directory a process starts. */
const LOADED_NAME = /^(?:config\.yml|mqb\.ya?ml|mqb\.config\.\w+|\.env|package\.json)$/;
/** The CLI or Node.js loads a file of any name from the first four, and the settings of the cloud SDKs can name a command. */
const LOADED_FOLDERS: ReadonlySet<string> = new Set([
  "mqb-code-cache",
  "node_modules",
  ".node_modules",
  ".node_libraries",
  ".aws",
  ".azure",
]);
/** Variables that move such files and directories. */
const LOADED_VARIABLES = [
  "AWS_CONFIG_FILE",
  "AWS_SHARED_CREDENTIALS_FILE",
  "AZURE_CONFIG_DIR",
  "GOOGLE_APPLICATION_CREDENTIALS",
];
/** A module can import or link any of these. */
const CODE_EXTENSION = /\.(?:[cm]?[jt]sx?|node|wasm|so(?:\.\d+)*|dylib|dll)$/;
/** The limit of Linux. */
const MAX_LINKS = 40;

/**
 * The files from which this process, or its next start, loads code or configuration. Routes and remote callers must not
 * write them, because they could otherwise run code. Paths are only ever added.
 */
export class ProtectedPaths {
  private readonly paths = new Set<string>();
  private readonly files = new Set<string>();
  private readonly moduleFolders = new Set<string>();
  private readonly protectsAllCode: boolean;

  /** @param protectsAllCode Protects modules in every directory, not only near the modules that were added. */
  constructor(protectsAllCode: boolean) {
    this.protectsAllCode = protectsAllCode;
  }

  /** Protects a file, or a directory with its content. The path is absolute, and need not exist. */
  add(path: string): void {
    this.files.add(path);
    for (const name of namesOf(path)) {
      this.paths.add(name);
      if (CODE_EXTENSION.test(name)) this.moduleFolders.add(dirname(name));
    }
  }

  /** Protects a module, or the modules in a directory, which may also hold data. */
  addModules(path: string): void {
    if (CODE_EXTENSION.test(path)) this.add(path);
    for (const name of namesOf(path)) this.moduleFolders.add(name);
  }

  /** @throws `MQB_HOST_PROTECTED_PATH` if the absolute path, or the file that it links to, is protected. */
  readonly assertWritable = (path: string): void => {
    if (namesOf(path).some((name) => this.includes(name)) || this.isHardLink(path))
      throw hostErrors.PROTECTED_PATH({ path });
  };

  private includes(path: string): boolean {
    if (LOADED_NAME.test(basename(path)) || path.split(sep).some((name) => LOADED_FOLDERS.has(name))) return true;
    const isCode = CODE_EXTENSION.test(path);
    if (isCode && this.protectsAllCode) return true;
    for (let current = path; ; current = dirname(current)) {
      if (this.paths.has(current) || (isCode && this.moduleFolders.has(current))) return true;
      if (current === dirname(current)) return false;
    }
  }

  private isHardLink(path: string): boolean {
    const stats = statOf(path);
    if (!stats?.isFile() || stats.nlink === 1n) return false;
    return Array.from(this.files, statOf).some((other) => other?.ino === stats.ino && other.dev === stats.dev);
  }
}

/** The paths, possibly relative, from which Node.js and the cloud SDKs load code or commands. */
export function libraryPaths(environment: NodeJS.ProcessEnv): string[] {
  const named = [
    ...LOADED_VARIABLES.map((name) => environment[name]),
    ...(environment["NODE_PATH"]?.split(delimiter) ?? []),
  ];
  return [...named.flatMap((path) => path || []), resolve(process.execPath, "../../lib/node")];
}

/** The path as written and without links, in lower case because some file systems ignore case. */
function namesOf(path: string): string[] {
  return [resolve(path), withoutLinks(resolve(path))].map((name) => name.toLowerCase());
}

/** Like `realpath`, but also for a missing file and for a link to one, which a write would create. */
export function withoutLinks(path: string, links = 0): string {
  try {
    return realpathSync.native(path);
  } catch {
    if (path === dirname(path)) return path;
  }
  const parent = withoutLinks(dirname(path), links);
  const resolved = join(parent, basename(path));
  try {
    // The target is not normalized, because `..` after a link leads to the parent of the link's target.
    const target = readlinkSync(resolved);
    return links < MAX_LINKS
      ? withoutLinks(target.startsWith(sep) ? target : parent + sep + target, links + 1)
      : resolved;
  } catch {
    return resolved;
  }
}

/**
 * Returns `undefined` for an inaccessible path. Use it for any path that may be a pipe or a socket: after a `statSync`
 * of one without `bigint`, Node.js stops following symbolic links when it resolves modules, and a client fails to load.
 */
export function statOf(path: string): BigIntStats | undefined {
  try {
    return statSync(path, { bigint: true });
  } catch {
    return undefined;
  }
}
