import type { PluginServices } from "@mqb/core/plugin";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { discoverPlugins, type FoundPlugin } from "./discover.ts";
import { loadRegistry, providersOfService } from "./load.ts";

/** The commands that a plugin implements, as a service with the command's name, and the package to suggest for each. */
const PACKAGES = { verify: "@mqb/verify", mcp: "@mqb/mcp" } as const;

/**
 * Imports the plugin that implements a command.
 * @param configuredPlugins For a command with a configuration: finds its plugins. They are the last resort, because the
 * configuration may be invalid, or a pipe that can be read only once.
 * @throws `MQB_HOST_COMMAND_MISSING`, whose hint names the package to install.
 */
export async function loadCommand<Name extends keyof typeof PACKAGES>(
  command: Name,
  context: HostContext,
  configuredPlugins?: (context: HostContext) => Promise<readonly FoundPlugin[]>,
): Promise<PluginServices[Name]> {
  let providers = providersOfService(discoverPlugins(context), command);
  if (providers.length === 0 && configuredPlugins) {
    providers = providersOfService(await configuredPlugins(context), command);
  }
  for (const { location } of providers) context.protectedPaths.addModules(location);

  const registry = await loadRegistry(providers, { services: [command] });
  const service = registry.service(command);
  if (!service) throw hostErrors.COMMAND_MISSING({ command, plugin: PACKAGES[command] });
  return service;
}
