// Writes the public API of the package in the working directory to its `api` folder, one report per entry.
// With `--check`, fails if a report is out of date instead. Both read the declaration files of `pnpm build`.
// `--entry SUBPATH` selects the only public entry of a package that is otherwise internal.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve, sep } from "node:path";
import { parseArgs } from "node:util";
import { CompilerState, Extractor, ExtractorConfig, ExtractorLogLevel } from "@microsoft/api-extractor";
import { root } from "../../scripts/workspace.mjs";

const FOLDER = "api";
/** The entries that docs/stability.md lists as unstable. */
const UNSTABLE_ENTRY = /^(unstable|due|http-client|http-listener)\.api\.md$/;
/** The files that add the unstable members to the contract's types. */
const UNSTABLE_MEMBERS = /\/core\/dist\/(.*\/)?unstable[\w-]*\.d\.ts$/;

const { values } = parseArgs({ options: { check: { type: "boolean" }, entry: { type: "string" } } });
const manifest = JSON.parse(readFileSync("package.json", "utf8"));
const reports = createReports();

if (values.check) check();
else write();

/** @returns {Map<string, string>} the reports by file name */
function createReports() {
  const scratch = mkdtempSync(join(tmpdir(), "mqb-api-"));
  try {
    const created = new Map();
    for (const [subpath, { types }] of Object.entries(manifest.exports)) {
      if (types === undefined || subpath !== (values.entry ?? subpath)) continue;
      if (!existsSync(types)) throw new Error(`${types} of ${manifest.name} does not exist; run pnpm build`);
      const name = `${subpath === "." ? "index" : basename(subpath)}.api.md`;
      created.set(name, extract(resolve(types), name, scratch));
    }
    return created;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/**
 * @param {string} entry the absolute path of a declaration file
 * @param {string} name the file name of its report
 * @param {string} scratch a folder for API Extractor's output
 */
function extract(entry, name, scratch) {
  const compilerOptions = {
    module: "nodenext",
    lib: ["es2024", "esnext.disposable"],
    types: ["node"],
    typeRoots: [join(root, "node_modules/@types")],
    strict: true,
    skipLibCheck: true,
  };
  const config = ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: resolve("package.json"),
    configObject: {
      projectFolder: process.cwd(),
      mainEntryPointFilePath: entry,
      newlineKind: "lf",
      compiler: { overrideTsconfig: { compilerOptions, files: [entry] } },
      apiReport: {
        enabled: true,
        reportFileName: name,
        reportFolder: scratch,
        reportTempFolder: scratch,
        // A type that a signature mentions is part of the API, even if it cannot be imported.
        includeForgottenExports: true,
      },
      messages: { compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } } },
    },
  });

  const compilerState = CompilerState.create(config);
  if (!UNSTABLE_ENTRY.test(name)) rejectUnstableMembers(entry, compilerState);

  const { succeeded } = Extractor.invoke(config, {
    compilerState,
    localBuild: true,
    messageCallback(message) {
      message.handled = message.logLevel !== ExtractorLogLevel.Error;
    },
  });
  if (!succeeded) throw new Error(`API Extractor failed on ${entry}`);

  return readFileSync(join(scratch, name), "utf8") + augmentations(compilerState);
}

/** @param {CompilerState} compilerState */
function loadedFiles({ program }) {
  return /** @type {{ getSourceFiles(): { fileName: string, text: string }[] }} */ (program).getSourceFiles();
}

/**
 * Fails if an entry's declarations load the unstable members. They merge into the stable types, so every importer of the
 * entry could use them without importing anything unstable.
 * @param {string} entry
 * @param {CompilerState} compilerState
 */
function rejectUnstableMembers(entry, compilerState) {
  const found = loadedFiles(compilerState).find(({ fileName }) => UNSTABLE_MEMBERS.test(fileName));
  if (found === undefined) return;

  const command = `tsc --ignoreConfig --module nodenext --listFilesOnly --explainFiles ${entry}`;
  throw new Error(`the stable entry ${entry} loads ${found.fileName}; to find the import, run ${command}`);
}

/**
 * Lists the package's `declare module` blocks that an entry loads, because API Extractor omits them.
 * @param {CompilerState} compilerState
 */
function augmentations(compilerState) {
  const blocks = loadedFiles(compilerState)
    .filter(({ fileName }) => resolve(fileName).startsWith(resolve("dist") + sep))
    .flatMap(({ text }) => text.replaceAll("\r\n", "\n").match(/^declare module .*?^\}/gms) ?? [])
    .map((block) => block.replace(/^ *\/\*\*.*?\*\/\n/gms, ""))
    .sort();
  return blocks.length === 0 ? "" : `\n## Augmentations\n\n\`\`\`ts\n${blocks.join("\n\n")}\n\`\`\`\n`;
}

function write() {
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER);
  for (const [name, report] of reports) writeFileSync(join(FOLDER, name), report);
}

function check() {
  const names = existsSync(FOLDER) ? readdirSync(FOLDER) : [];
  const committed = new Map(names.map((name) => [name, readFileSync(join(FOLDER, name), "utf8")]));
  const stale = [...new Set([...names, ...reports.keys()])].filter((name) => committed.get(name) !== reports.get(name));
  if (stale.length === 0) return;

  console.error(`The API report of ${manifest.name} is out of date: ${stale.join(", ")}.`);
  console.error(`Run "pnpm build && pnpm --filter ${manifest.name} api", then review and commit the difference.`);
  process.exitCode = 1;
}
