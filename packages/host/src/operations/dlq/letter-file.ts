import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { type Bridge, type BridgeOptions, createBridge, type ResolvedEndpoint } from "@mqb/core";
import { silentLogger } from "@mqb/core/plugin";
import { letterFilePath } from "@mqb/core/unstable";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";
import { discoverPlugins } from "../../plugins/discover.ts";
import { loadRegistry } from "../../plugins/load.ts";

/** The file in a route's folder that holds its dead letters. */
interface LetterFile {
  readonly storage: ResolvedEndpoint;
  /** For the file and its journal. `writer` is absent in a read-only host. */
  readonly bridges: { readonly reader: Bridge; readonly writer: Bridge | undefined };
}

/** A host discovers `@mqb/file` when it is needed. An application has passed it to its bridge. */
export type LetterFileContext = HostContext | { readonly cwd: string; readonly bridgeOptions: BridgeOptions };

/**
 * Returns the route's letter file, if it exists. It gets bridges of its own, because core writes it without `@mqb/file`,
 * which the route may therefore not have loaded.
 * @throws A `config` error if that plugin is not installed.
 */
export async function findLetterFile(route: string, context: LetterFileContext): Promise<LetterFile | undefined> {
  const path = letterFilePath(route);
  if (!existsSync(resolve(context.cwd, path))) return undefined;

  const isHost = "installation" in context;
  const registry = isHost
    ? await loadRegistry(discoverPlugins(context), { endpoints: ["file"] })
    : context.bridgeOptions.registry;
  const options = { ...context.bridgeOptions, registry, log: silentLogger };
  const reader = createBridge({ ...options, readOnly: true });
  const writer = options.readOnly ? undefined : createBridge(options);

  // Only a route resolves an endpoint without opening it. This one never runs.
  const { plan } = reader.check(route, { input: { file: { path: "unused" } }, output: { file: { path } } });
  if (plan) return { storage: plan.output, bridges: { reader, writer } };

  const hint = isHost ? "install it" : "add it to the plugins of createBridge";
  throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, reason: `${path} needs @mqb/file` }, { hint });
}
