#!/usr/bin/env node
// Built as the CommonJS file dist/mqb.cjs. Runs dist/main.cjs, the bundle of process.ts, with a code cache.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { compileCached } from "./code-cache.ts";
import { limitHeapGrowth } from "./heap-limits.ts";

type Exports = typeof import("./process.ts");

/** The value of the bundle; see scripts/build/cli.mjs. */
type Bundle = (
  module: { exports?: Exports },
  require: NodeJS.Require,
  dirname: string,
  importMetaUrl: string,
  importModule: (specifier: string) => Promise<unknown>,
) => void;

const MINIMUM_NODE = 26;

/** By then a command that keeps running has compiled the functions of its startup, and V8 has not yet discarded them. */
const SAVE_DELAY_MS = 5000;
/** By then a command has usually loaded its modules. */
const LOAD_DELAY_MS = 1000;

async function start(argv: readonly string[]): Promise<void> {
  // npm only warns about `engines`, and an older Node would fail later, on whichever feature it lacks.
  if (Number.parseInt(process.versions.node, 10) < MINIMUM_NODE)
    throw new Error(`this is Node ${process.versions.node}; mqb needs ${MINIMUM_NODE} or newer`);

  const filename = join(__dirname, "main.cjs");
  const { script, save } = compileCached(filename, variantOf(argv), process.env);
  if (save) saveAfterStartup(save);
  // Only after the caches were read or saved, because V8 rejects cached code that was created with other flags.
  setTimeout(limitHeapGrowth, save ? SAVE_DELAY_MS : LOAD_DELAY_MS).unref();
  const bundled: { exports?: Exports } = {};
  (script.runInThisContext() as Bundle)(
    bundled,
    require,
    __dirname,
    pathToFileURL(filename).href,
    (name) => import(name),
  );
  await bundled.exports?.runProcess(argv);
}

/** V8 compiles a function when it is first called, so each command and set of URL schemes has its own entry in the cache. */
function variantOf(argv: readonly string[]): string {
  if (argv.some((argument) => /^(?:-h|--help|-V|--version)$/.test(argument))) return "help";
  const [first = "run"] = argv;
  const schemes = argv.flatMap((argument) => /^[\w+-]+(?=:\/\/)/.exec(argument) ?? []);
  return [first.startsWith("-") ? "run" : first, ...schemes].join(" ");
}

function saveAfterStartup(save: () => void): void {
  const onExit = (code: number): void => {
    // A command that failed has run too little of its code.
    if (code === 0) save();
  };
  process.once("exit", onExit);
  setTimeout(() => {
    process.off("exit", onExit);
    save();
  }, SAVE_DELAY_MS).unref();
}

start(process.argv.slice(2)).catch((error: unknown) => {
  process.stderr.write(`error: mqb could not start: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exit(1);
});
