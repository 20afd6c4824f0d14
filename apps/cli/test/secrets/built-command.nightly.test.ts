import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { workspaceRegistry } from "../../../../packages/config/test/workspace.ts";
import { runCli, scratchFolder } from "../support/cli.ts";
import { leaks, type SecretDocument, secretDocuments } from "./documents.ts";

const scratch = scratchFolder();
const plugin = join(scratch.path, "plugin.mjs");
beforeAll(async () => {
  await build({
    entryPoints: [fileURLToPath(new URL("leaking-plugin.ts", import.meta.url))],
    outfile: plugin,
    bundle: true,
    platform: "node",
    format: "esm",
    conditions: ["@mqb/source"],
    define: {
      // The built CLI cannot import TypeScript.
      "process.env.PLUGIN_ENTRY": '"dist/index.js"',
      // The plugin inspects the workspace.
      "import.meta.url": JSON.stringify(new URL("../../../../packages/config/test/x", import.meta.url).href),
    },
    logLevel: "warning",
  });
});
afterAll(() => scratch.remove());

const all = secretDocuments(await workspaceRegistry());
/** A sample of all documents, plus those with the most secrets. */
const documents = [...all].sort((a, b) => b.count - a.count).filter((_, index) => index < 12 || index % 9 === 0);

const COMMANDS = [
  ["run", "--drain", "--no-metrics"],
  ["check"],
  ["doctor", "--timeout", "2"],
  ["explain"],
  ["config", "show", "--origin"],
  ["to-cli"],
  ["run", "--dry-run"],
  ["check", "--json"],
];

async function run(document: SecretDocument, command: readonly string[], env: Readonly<Record<string, string>>) {
  writeFileSync(join(scratch.path, "config.json"), document.text);
  const variables = { ...document.env, XDG_RUNTIME_DIR: scratch.path, MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS: "1", ...env };
  const argv = [...command, "-c", "config.json", "--plugin", plugin];
  return await runCli(argv, { cwd: scratch.path, env: variables });
}

describe("the built CLI prints no part of a secret", () => {
  it("of at least twenty documents", () => {
    expect(documents.length).toBeGreaterThanOrEqual(20);
  });

  it.each(documents.map((document, index) => [document.name, document, index] as const))(
    "of %s",
    async (_, document, index) => {
      const lines: string[] = [];
      for (const command of [COMMANDS[0]!, COMMANDS[1 + (index % (COMMANDS.length - 1))]!]) {
        const { stdout, stderr } = await run(document, command, { RUST_LOG: "trace" });
        expect(stdout + stderr).not.toBe("");
        expect(stdout + stderr).not.toContain("MQB_HOST_PLUGIN_LOAD");
        lines.push(...leaks(stdout, stderr));
      }
      expect(lines).toEqual([]);
    },
  );
});

describe("a plugin crash prints no part of a secret", () => {
  const document = all.find(({ name }) => name.startsWith("from_mongodb,"))!;

  it.each(["throws", "rejects", "rejects with a value", "throws a string"])("that %s", async (how) => {
    for (const level of ["info", "trace"]) {
      const { code, stdout, stderr } = await run(document, ["run"], { PLUGIN_CRASH: how, RUST_LOG: level });
      expect([code, stderr]).toEqual([1, expect.stringContaining("error: unexpected:")]);
      expect(leaks(stdout, stderr)).toEqual([]);
    }
    // No other file, such as a Node diagnostic report, was written.
    const files = readdirSync(scratch.path, { withFileTypes: true }).filter((one) => one.isFile());
    expect(files.map((one) => one.name).sort()).toEqual(["config.json", "plugin.mjs"]);
    const left = readdirSync(join(scratch.path, "mq-bridge-app/instances")).map((name) =>
      readFileSync(join(scratch.path, "mq-bridge-app/instances", name), "utf8"),
    );
    expect(leaks(...left)).toEqual([]);
  });
});
