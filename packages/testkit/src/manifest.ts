import { deepEqual, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { readManifest } from "@mqb/core";
import type { Plugin } from "@mqb/core/plugin";
import type { Runner } from "./suite.ts";

/**
 * Registers a test that compares the `mqb` field of a package.json with the plugin. The CLI uses that field to decide
 * which package to import, so it cannot find an endpoint, alias, store or URI scheme that is missing there.
 *
 * @example
 * testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));
 */
export function testManifest(runner: Runner, plugin: Plugin, packageJson: URL): void {
  runner.it(`the package.json manifest matches the plugin ${plugin.name}`, { timeout: 120_000 }, async () => {
    const manifest = readManifest(JSON.parse(await readFile(packageJson, "utf8")), plugin.name);
    ok(manifest, 'package.json has no "mqb" field');
    const endpoints = Object.entries(plugin.endpoints ?? {});
    const expected = {
      apiVersion: plugin.apiVersion,
      endpoints: names(endpoints),
      shared: names(endpoints.filter(([, definition]) => definition.shared)),
      middlewares: names(Object.entries(plugin.middlewares ?? {})),
      stores: Object.keys(plugin.stores ?? {}),
      schemes: Object.keys(plugin.schemes ?? {}),
      services: Object.keys(plugin.services ?? {}),
    };
    for (const [key, value] of Object.entries(expected)) {
      const actual: unknown = manifest[key as keyof typeof expected];
      deepEqual(sorted(actual), sorted(value), `set "mqb.${key}" in package.json to ${JSON.stringify(value)}`);
    }
    const { schema } = manifest;
    ok(!schema || existsSync(new URL(schema, packageJson)), `"mqb.schema" names a missing file: ${schema}`);
  });
}

function names(definitions: readonly [string, { readonly aliases?: readonly string[] }][]): string[] {
  return definitions.flatMap(([name, { aliases = [] }]) => [name, ...aliases]);
}

function sorted(value: unknown): unknown {
  return Array.isArray(value) ? value.toSorted() : value;
}
