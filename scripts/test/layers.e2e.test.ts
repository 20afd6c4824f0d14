import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { bootstrap } from "../bootstrap.mjs";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const read = (file: string) => readFileSync(join(root, file), "utf8");

/** Runs the real `check:layers` script on a small workspace that also contains `files`. */
function checkLayers(files: Record<string, string>) {
  const workspace = realpathSync(mkdtempSync(join(tmpdir(), "mqb-layers-")));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  const write = (path: string, content: string) => {
    mkdirSync(dirname(join(workspace, path)), { recursive: true });
    writeFileSync(join(workspace, path), content);
  };
  mkdirSync(join(workspace, "node_modules/@mqb"), { recursive: true });
  for (const folder of ["packages/core", "packages/lib", "plugins/a", "plugins/ab", "apps/app", "templates/template"]) {
    const name = `@mqb/${folder.split("/")[1]}`;
    write(`${folder}/package.json`, JSON.stringify({ name, exports: { "@mqb/source": "./src/index.ts" } }));
    write(`${folder}/src/index.ts`, "export class Value {}");
    symlinkSync(join(workspace, folder), join(workspace, "node_modules", name));
  }
  write(".dependency-cruiser.mjs", read(".dependency-cruiser.mjs"));
  for (const [path, content] of Object.entries(files)) write(path, content);
  const script = JSON.parse(read("package.json")).scripts["check:layers"];
  return capture("sh", ["-c", script], workspace, { ...bootstrap({ build: false }), NO_COLOR: "1" });
}

it("accepts imports of lower layers, and imports in tests", async () => {
  const result = await checkLayers({
    "apps/app/src/x.ts": 'import "@mqb/lib";',
    "plugins/a/src/x.ts": 'import "@mqb/lib"; import "./y.ts"; export type X = 1;',
    "plugins/a/src/y.ts": "export {};",
    "plugins/a/test/x.ts": 'import "@mqb/ab";',
  });
  expect(result).toEqual({ code: 0, output: expect.stringContaining("no dependency violations") });
});

it("fails when a plugin imports another plugin, in any form", async () => {
  const files = {
    "plugins/a/src/static.ts": 'import { Value } from "@mqb/ab";',
    "plugins/a/src/type.ts": 'import type { Value } from "@mqb/ab";',
    "plugins/a/src/dynamic.ts": 'await import("@mqb/ab");',
    "plugins/a/src/relative.ts": 'export * from "../../ab/src/index.ts";',
  };
  const { code, output } = await checkLayers(files);
  expect(code).not.toBe(0);
  for (const file of Object.keys(files)) expect(output).toContain(`plugin-imports-plugin-or-app: ${file}`);
});

it("fails when a plugin or a template imports core, in any form", async () => {
  const files = {
    "plugins/a/src/static.ts": 'import { Value } from "@mqb/core";',
    "plugins/a/src/type.ts": 'import type { Value } from "@mqb/core";',
    "plugins/a/src/dynamic.ts": 'await import("@mqb/core");',
    "plugins/a/src/relative.ts": 'export * from "../../../packages/core/src/index.ts";',
    "templates/template/src/empty.ts": 'import type {} from "@mqb/core";',
  };
  const { code, output } = await checkLayers({ ...files, "packages/lib/src/core.ts": 'import "@mqb/core";' });
  expect(code).not.toBe(0);
  for (const file of Object.keys(files)) expect(output).toContain(`plugin-imports-core: ${file}`);
  expect(output).not.toContain("packages/lib/src/core.ts");
});

it("fails when a broker connector or a template imports more than the stable entries", async () => {
  const entries = ["sdk/src/index", "sdk/src/commands", "sdk/src/unstable", "net/src/index", "net/src/unstable"];
  const importOf = (entry: string) => `import type {} from "../../../packages/${entry}.ts";`;
  const rejected = {
    "plugins/nats/src/sdk.ts": importOf("sdk/src/unstable"),
    "plugins/mqtt/src/net.ts": importOf("net/src/unstable"),
    "plugins/aws/src/internal.ts": 'await import("@mqb/lib");',
    "templates/template/src/sdk.ts": importOf("sdk/src/unstable"),
  };
  const accepted = {
    "plugins/nats/src/stable.ts": ["sdk/src/index", "sdk/src/commands", "net/src/index"].map(importOf).join(""),
    "plugins/kafka/src/sdk.ts": importOf("sdk/src/unstable"),
  };
  const libraries = Object.fromEntries(entries.map((entry) => [`packages/${entry}.ts`, "export {};"]));

  const { code, output } = await checkLayers({ ...libraries, ...rejected, ...accepted });

  expect(code).not.toBe(0);
  for (const file of Object.keys(rejected)) expect(output).toContain(`stable-plugin-imports-unstable: ${file}`);
  for (const file of Object.keys(accepted)) expect(output).not.toContain(file);
});

it("fails on a library that imports a plugin or an app, an undeclared package, and a cycle", async () => {
  const { code, output } = await checkLayers({
    "packages/lib/src/plugin.ts": 'import "@mqb/a";',
    "packages/lib/src/app.ts": 'import "@mqb/app";',
    "plugins/a/src/undeclared.ts": 'import "@mqb/other";',
    "plugins/a/src/x.ts": 'import "./y.ts";',
    "plugins/a/src/y.ts": 'import "./x.ts";',
  });
  expect(code).not.toBe(0);
  expect(output).toContain("library-imports-plugin-or-app: packages/lib/src/plugin.ts");
  expect(output).toContain("library-imports-plugin-or-app: packages/lib/src/app.ts");
  expect(output).toContain("unresolved-workspace-import: plugins/a/src/undeclared.ts");
  expect(output).toContain("import-cycle: plugins/a/src/x.ts");
});

it("fails when a folder of core or the SDK imports a higher one", async () => {
  const rejected = {
    "packages/core/src/contract/up.ts": 'import type {} from "../route/x.ts";',
    "packages/core/src/util/entry.ts": 'import "../index.ts";',
    "packages/sdk/src/connector/up.ts": 'await import("../source/x.ts");',
    "packages/sdk/src/tables/values/date-format/up.ts": 'export * from "../../changes/x.ts";',
  };
  const accepted = {
    "packages/core/src/route/x.ts": 'import "../plugin/x.ts"; import "./flow/x.ts";',
    "packages/core/src/route/flow/x.ts": "export {};",
    "packages/core/src/plugin/x.ts": "export {};",
    "packages/sdk/src/source/x.ts": 'import "../tables/changes/x.ts";',
    "packages/sdk/src/tables/changes/x.ts": "export {};",
  };

  const { code, output } = await checkLayers({ ...rejected, ...accepted });

  expect(code).not.toBe(0);
  for (const file of Object.keys(rejected)) expect(output).toContain(`-imports-higher-layer: ${file}`);
  for (const file of Object.keys(accepted)) expect(output).not.toContain(`: ${file}`);
});

it("fails on a file of core or the SDK that is in no layer", async () => {
  const { code, output } = await checkLayers({
    "packages/core/src/other/importer.ts": 'import "../index.ts";',
    "packages/sdk/src/index.ts": 'import "./tables/imported.ts";',
    "packages/sdk/src/tables/imported.ts": "export {};",
  });

  expect(code).not.toBe(0);
  expect(output).toContain("core-file-has-no-layer: packages/core/src/other/importer.ts");
  expect(output).toMatch(/sdk-file-has-no-layer: \S+\s+→\s+packages\/sdk\/src\/tables\/imported\.ts/);
});
