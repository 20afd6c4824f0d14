import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createRegistry, type PluginManifest, type Registry, readManifest } from "@mqb/core";
import { packageFor } from "../src/index.ts";
import { thirdPartyPlugin } from "./third-party-plugin.ts";

/** A package of the workspace that is a plugin. */
export interface WorkspacePlugin {
  readonly name: string;
  readonly folder: URL;
  readonly manifest: PluginManifest;
}

const root = new URL("../../../", import.meta.url);

interface WorkspacePackage {
  readonly name: string;
  readonly folder: URL;
  readonly json: unknown;
}

function packages(): WorkspacePackage[] {
  return ["packages/", "plugins/"].flatMap((group) => {
    const inside = new URL(group, root);
    return readdirSync(inside).flatMap((entry) => {
      const folder = new URL(`${entry}/`, inside);
      const file = new URL("package.json", folder);
      if (!existsSync(file) || !existsSync(new URL("src/index.ts", folder))) return [];
      const json = JSON.parse(readFileSync(file, "utf8")) as { readonly name: string };
      return [{ name: json.name, folder, json }];
    });
  });
}

export function workspacePlugins(): WorkspacePlugin[] {
  return packages().flatMap(({ name, folder, json }) => {
    const manifest = readManifest(json, name);
    return manifest ? [{ name, folder, manifest }] : [];
  });
}

/** Every plugin of the workspace except the packages in `without`, and a third-party plugin. */
export async function workspaceRegistry(without: readonly string[] = []): Promise<Registry> {
  const loaded = await Promise.all(
    workspacePlugins()
      .filter(({ name }) => !without.includes(name))
      .map(async ({ folder }) => (await import(new URL("src/index.ts", folder).href)) as unknown),
  );
  return createRegistry([...loaded, thirdPartyPlugin()], { packageFor });
}
