import { copyFileSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "mqb-library-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

const FILE = '{ file: { path: "a" } }';

/** Arguments of `bridge.route`, and what the compiler's error must name; nothing for valid ones. */
const ROUTES: readonly (readonly [args: string, named?: string])[] = [
  [`{ input: { file: { path: "a", format: "csv" }, middlewares: [{ filter: "a" }] }, output: { null: null } }`],
  [`{ from: "a.csv", steps: ["metrics", { filter: "a" }], to: ["-", ${FILE}], dead_letter: "dead.jsonl" }`],
  [`{ from: { uri: "a", format: "csv" }, to: { switch: { when: [{ if: "a", to: "a.csv" }], cases: { b: "-" } } } }`],
  [`{ from: "a.csv", to: { uri: "-", steps: [{ dlq: { endpoint: "dead.jsonl" } }] } }`],
  [`{ from: "a.csv", to: "-", output: ${FILE} }`, "'output'"],
  [`{ from: "a.csv", steps: [{ fitler: "a" }], to: "-" }`, "'fitler'"],
  [`{ from: "a.csv", steps: [{ retry: { max_atempts: 1 } }], to: "-" }`, "'max_atempts'"],
  [`{ input: "a.csv" }`, "EndpointConfig"],
  [`JSON.parse("{}") as unknown`],
  [`{ input: ${FILE}, handler: () => new Message("x", { a: "b" }).with({ payload: "y" }) }`],
  [`{ from: "a.csv", handler: (message) => ({ text: message.text() }), concurrency: 2 }`],
  [`{ from: "a.csv", handler: { run: (message) => message.text(), key: (message) => message.id, timeout_ms: 5 } }`],
  [`{ from: "a.csv", handler: { run() {}, timeoutMs: 5 } }`, "'timeoutMs'"],
  [`{ from: "a.csv", to: "-" }, { handler() {} }`, "'handler'"],
  ["{ inptu: 5 }", "'inptu'"],
  [`{ output: ${FILE} }`, "'input' is missing"],
  [`{ input: { memory: { topci: "a" } } }`, "'topci'"],
  [`{ input: { file: { path: "a", csv: { seperator: ";" } } } }`, "'seperator'"],
  [`{ input: { file: {} } }`, "'path' is missing"],
  [`{ input: { file: { path: "a", format: "xml" } } }`, '"xml"'],
  [`{ input: { kafka: {} } }`, "'kafka'"],
  [`{ input: { file: { path: "a" }, middlewares: [{ dlq: { endpoint: ${FILE} } }] } }`, "'dlq'"],
  [`{ input: ${FILE}, output: { sequence: { endpoints: [] } } }`, "'sequence'"],
  [`{ input: ${FILE}, output: { middlewares: [{ retry: { max_atempts: 1 } }] } }`, "'max_atempts'"],
  [`{ input: ${FILE}, output: { middlewares: [{ dlq: { endpoint: { file: { pth: "a" } } } }] } }`, "'pth'"],
];

it("the compiler names the wrong field of a route", async () => {
  const folder = scratch();
  symlinkSync(join(root, "examples/node_modules"), join(folder, "node_modules"));
  const head = `import { createBridge, Message } from "@mqb/bridge"; import file from "@mqb/file"; const bridge = createBridge({ plugins: [file] });`;
  writeFileSync(join(folder, "app.mts"), [head, ...ROUTES.map(([args]) => `bridge.route("r", ${args});`)].join("\n"));
  const compilerOptions = {
    ...{ strict: true, noEmit: true, skipLibCheck: true, module: "nodenext", types: [] },
    // The tests run without declaration files.
    ...{ customConditions: ["@mqb/source"], allowImportingTsExtensions: true },
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["app.mts"] }));
  const { output } = await capture(join(root, "node_modules/.bin/tsc"), ["--pretty", "false"], folder, process.env);
  const errors = output.split(/^(?=\S)/m);
  const errorOf = (line: number) => errors.find((error) => error.startsWith(`app.mts(${line},`));
  expect([errorOf(1), ...ROUTES.map((_, index) => errorOf(index + 2))]).toEqual([
    undefined,
    ...ROUTES.map(([, named]) => named && expect.stringContaining(named)),
  ]);
});

it.each(["esm", "cjs"] as const)(
  "the example service runs as an esbuild bundle without node_modules (%s)",
  async (format) => {
    const [folder, example] = [scratch(), join(root, "examples/typed-route")];
    const outfile = join(folder, format === "esm" ? "service.mjs" : "service.cjs");
    const options = { bundle: true, platform: "node", format, outfile, logLevel: "silent" } as const;
    const define = format === "cjs" ? { "import.meta.url": "__filename" } : {};
    // The route locks the file of its position, for which the guide prescribes this banner.
    const shim =
      'import { createRequire as mqbRequire } from "node:module"; const require = mqbRequire(import.meta.url);';
    await build({
      ...options,
      define,
      banner: { js: format === "esm" ? shim : "" },
      entryPoints: [join(example, "main.ts")],
    });
    copyFileSync(join(example, "orders.jsonl"), join(folder, "orders.jsonl"));
    const result = await capture(process.execPath, [outfile, "--drain"], folder, { ORDERS: "order*.jsonl" });
    expect(result.code).toBe(0);
    expect(result.output).toContain("completed: 2 delivered, 1 dead-lettered\n");
    expect(result.output.match(/^mqb: .*/gm)).toEqual([expect.stringContaining("does not match its schema: quantity")]);
    const totals = (directory: string) => readFileSync(join(directory, "totals.jsonl"), "utf8");
    expect(totals(join(folder, "out"))).toBe(totals(join(example, "expected")));
  },
);
