// Compiles assembly/ into src/generated/kernel.gen.ts. With --check: only verifies that it is up to date.
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import asc from "assemblyscript/asc";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const target = join(root, "src/generated/kernel.gen.ts");
const FLAGS = [
  "--importMemory",
  "--runtime",
  "stub",
  "--noAssert",
  "--use",
  "abort=",
  "--enable",
  "simd,bulk-memory",
  "-O3",
];

const wasm = await compile();
const text = [
  "// Generated from assembly/ by scripts/build-kernel.mjs (pnpm build:kernel). Do not edit.",
  `// assemblyscript ${asc.version}, ${wasm.length} bytes.`,
  `export const KERNEL: string =\n  ${JSON.stringify(Buffer.from(wasm).toString("base64"))};`,
  "",
].join("\n");

if (!process.argv.includes("--check")) {
  writeFileSync(target, text);
  console.log(`${target}: ${wasm.length} bytes of WebAssembly`);
} else if (readFileSync(target, "utf8") !== text) {
  console.error(`${target} is out of date; run pnpm --filter @mqb/kernel build:kernel`);
  process.exitCode = 1;
}

async function compile() {
  let binary;
  const { error, stderr } = await asc.main(["assembly/index.ts", "--outFile", "kernel.wasm", ...FLAGS], {
    readFile: (name, base) => {
      try {
        return readFileSync(join(base === "." ? root : base, name), "utf8");
      } catch {
        return null;
      }
    },
    writeFile: (_name, contents) => {
      binary = contents;
    },
    listFiles: () => [],
  });
  if (error !== null) {
    console.error(stderr.toString());
    throw error;
  }
  return binary;
}
