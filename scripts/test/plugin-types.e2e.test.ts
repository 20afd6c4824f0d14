import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Plugin } from "@mqb/core";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bootstrap } from "../bootstrap.mjs";
import { pluginPackages, root, workspacePackages } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const COMPILERS = {
  "7": join(root, "node_modules/typescript/bin/tsc"),
  // pnpm-workspace.yaml pins this copy.
  "5.9": join(realpathSync(join(root, "node_modules/dependency-cruiser")), "../typescript/bin/tsc"),
};

/** Includes the templates, which stand for third-party plugins. */
const plugins = pluginPackages(workspacePackages());
const modules = ["@mqb/core", "@mqb/core/unstable", "@mqb/sql/unstable", ...plugins.map(({ name }) => name)];

const definitions = await Promise.all(
  plugins.map(async ({ folder }): Promise<Plugin> => (await import(join(root, folder, "src/index.ts"))).default),
);

/** The names of all components, without their aliases, which have no types. */
function components(kind: "endpoints" | "middlewares"): string {
  return JSON.stringify(definitions.flatMap((plugin) => Object.keys(plugin[kind] ?? {})));
}

const PROGRAM = `
import { createBridge, createRegistry, type EndpointConfig, type MiddlewareConfig } from "@mqb/core";
import type { InputCapabilities, OutputCapabilities, PluginServices } from "@mqb/core/plugin";

const endpoints: (keyof EndpointConfig)[] = ${components("endpoints")};
const middlewares: (keyof MiddlewareConfig)[] = ${components("middlewares")};
const services: (keyof PluginServices)[] = ["atRest", "sql:postgres"];
const capabilities: (keyof (InputCapabilities & OutputCapabilities))[] = ["ordered", "mirrors", "unsafeBufferReuse"];

const bridge = createBridge({ registry: createRegistry([]) });
const input = { kafka: { url: "broker:9092", topic: "orders" } };
bridge.route("valid", { input, output: { sqlx: { url: "postgres://db", table: "orders" } } });
bridge.route("misspelled", { input: { kafka: { url: "broker:9092", topci: "orders" } } });
bridge.route("misspelled", { input, output: { sqlx: { url: "postgres://db", tabel: "orders" } } });
`;

/** Creates an application that sees the packages as a user does: through their declaration files. */
function createApplication(imports: readonly string[]): string {
  const application = mkdtempSync(join(tmpdir(), "mqb-types-"));
  onTestFinished(() => rmSync(application, { recursive: true }));

  mkdirSync(join(application, "node_modules/@mqb"), { recursive: true });
  for (const { name, folder } of workspacePackages()) {
    symlinkSync(join(root, folder), join(application, "node_modules", name));
  }
  symlinkSync(join(root, "node_modules/@types"), join(application, "node_modules/@types"));

  const compilerOptions = { strict: true, noEmit: true, module: "nodenext", types: ["node"] };
  writeFileSync(join(application, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["app.mts"] }));
  writeFileSync(join(application, "app.mts"), imports.map((name) => `import "${name}";\n`).join("") + PROGRAM);
  return application;
}

// This does nothing after `pnpm build`. Otherwise it writes only declaration files, so running tests are not affected.
beforeAll(() => {
  bootstrap({ build: false, types: true });
});

describe.each(Object.entries(COMPILERS))("with TypeScript %s, a program that imports every plugin", (_, compiler) => {
  it.each([
    ["alphabetical", modules],
    ["reverse", modules.toReversed()],
  ])("in %s order has every component, and only misspelled options fail", async (_order, imports) => {
    const { output } = await capture(process.execPath, [compiler, "--pretty", "false"], createApplication(imports));

    expect(output.split(/^(?=\S)/m)).toEqual([expect.stringContaining("'topci'"), expect.stringContaining("'tabel'")]);
  });
});
