import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { isMap, type Registry } from "@mqb/core";
import { decodeText } from "@mqb/sdk/unstable";
import { type KeyDirectories, locateStateFile, type StateReport } from "@mqb/state";
import * as z from "zod";
import { loadRunnable } from "../../configuration/load.ts";
import { endpointsOf, storesOf } from "../../configuration/plan.ts";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";
import { defineOperation } from "../../operation.ts";
import { discoverPlugins } from "../../plugins/discover.ts";
import { loadRegistry } from "../../plugins/load.ts";
import { checkCheckpointFile, repairCheckpointFile } from "./checkpoint-file.ts";

const DEDUPLICATION = "deduplication";

const input = z.strictObject({
  paths: z
    .array(z.string())
    .default([])
    .describe("Deduplication directories, checkpoint files or configurations. Default: the host's configuration."),
});

const reportSchema = z.object({
  path: z.string(),
  kind: z.enum(["keys", "checkpoints"]),
  state: z.enum(["intact", "absent", "damaged", "repaired"]),
  details: z.array(z.string()).readonly(),
});

const OTHER_CONFIGURATION = "a tool cannot load another configuration; omit paths to use that of the server";

type Location = Pick<z.output<typeof reportSchema>, "path" | "kind">;

export const stateCheck = defineOperation({
  name: "state_check",
  description: "Verify the deduplication keys and checkpoints on disk",
  mutates: false,
  privileged: true,
  input,
  output: z.array(reportSchema),
  run: ({ paths }, context) =>
    forEachLocation(paths, context, async ({ path, kind }) =>
      kind === "keys"
        ? (await loadKeyDirectories(context)).check(path, context.clock.now())
        : checkCheckpointFile(path),
    ),
});

export const stateRepair = defineOperation({
  name: "state_repair",
  description: "Rewrite damaged state files with their readable content, and keep the originals",
  mutates: true,
  privileged: true,
  input,
  output: z.array(reportSchema),
  run: ({ paths }, context) =>
    forEachLocation(paths, context, async ({ path, kind }) => {
      context.bridgeOptions.assertWritable?.(path);
      return kind === "keys" ? (await loadKeyDirectories(context)).repair(path) : repairCheckpointFile(path);
    }),
});

async function forEachLocation(
  paths: readonly string[],
  context: HostContext,
  action: (location: Location) => Promise<StateReport>,
): Promise<(Location & StateReport)[]> {
  const locations = paths.length === 0 ? await configuredLocations(context) : [];
  for (const path of paths.map((one) => resolve(context.cwd, one))) {
    if (!statSync(path, { throwIfNoEntry: false })?.isFile()) locations.push({ path, kind: "keys" });
    else if (!isConfiguration(path)) locations.push({ path, kind: "checkpoints" });
    else if (context.remoteCallers) throw hostErrors.INVALID_INPUT({ message: OTHER_CONFIGURATION });
    else locations.push(...(await configuredLocations({ ...context, source: { file: path } })));
  }
  const reports = [];
  for (const location of new Map(locations.map((one) => [one.path, one])).values())
    reports.push({ ...location, ...(await action(location)) });
  return reports;
}

async function configuredLocations(context: HostContext): Promise<Location[]> {
  const { routes, registry } = await loadRunnable(context);
  const plans = routes.flatMap(({ plan }) => plan ?? []);
  return plans.flatMap((plan): Location[] => {
    const directories = endpointsOf(plan)
      .flatMap((endpoint) => endpoint.middlewares)
      .filter(({ name }) => name === DEDUPLICATION)
      .flatMap(({ config }) => keyDirectories(registry).locate(config, plan.name, context.cwd) ?? []);
    const files = storesOf(plan).filter(({ url }) => /^file:/i.test(url) || !/^[a-z][a-z0-9+.-]+:/i.test(url));
    return [
      ...directories.map((path) => ({ path, kind: "keys" as const })),
      ...files.map(({ url }) => ({ path: locateStateFile(url, context.cwd), kind: "checkpoints" as const })),
    ];
  });
}

async function loadKeyDirectories(context: HostContext): Promise<KeyDirectories> {
  return keyDirectories(await loadRegistry(discoverPlugins(context), { middlewares: [DEDUPLICATION] }));
}

function keyDirectories(registry: Registry): KeyDirectories {
  const service = registry.service("keyDirectories");
  if (service) return service;
  const hint = `install ${registry.packageFor("middleware", DEDUPLICATION) ?? "the plugin that wrote the directory"}`;
  throw hostErrors.PLUGIN_UNKNOWN({ name: DEDUPLICATION, hint, installable: true });
}

/** Recognizes YAML by its extension and JSON by its keys. */
function isConfiguration(path: string): boolean {
  if (/\.ya?ml$/i.test(path)) return true;
  try {
    const document: unknown = JSON.parse(decodeText(readFileSync(path)));
    return isMap(document) && (isMap(document["routes"]) || isMap(document["input"]) || "from" in document);
  } catch {
    return false;
  }
}
