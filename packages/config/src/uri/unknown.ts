import { nearest, type Registry, suggest } from "@mqb/core";
import { configErrors } from "../errors.ts";
import { knownNames, packageFor } from "../known-packages.ts";

/** Creates the error for an unknown scheme, with an install hint or a spelling suggestion. */
export function unknownScheme(scheme: string, registry: Registry): Error {
  const endpoint = scheme.replaceAll("-", "_");
  const provider = registry.packageFor("scheme", scheme) ?? registry.packageFor("endpoint", endpoint);
  if (provider !== undefined) return configErrors.URI_SCHEME({ scheme, ...missing(provider, registry) });
  const installed = registry.names("scheme");
  const near = nearest(scheme, [...installed, ...knownNames("scheme")]);
  const hint = `${nearHint(near, installed)}known schemes: ${installed.join(", ") || "none"}`;
  return configErrors.URI_SCHEME({ scheme, known: false, installed: false, hint });
}

export function unknownMiddleware(name: string, registry: Registry): Error {
  const provider = registry.packageFor("middleware", name);
  if (provider !== undefined) return configErrors.URI_MIDDLEWARE({ name, ...missing(provider, registry) });
  const hint = suggest(name, registry.names("middleware"));
  return configErrors.URI_MIDDLEWARE({ name, known: false, installed: false, hint });
}

/** Do not suggest installing a package that is already installed. */
function missing(provider: string, registry: Registry): { known: true; installed: boolean; hint: string } {
  const installed = registry.plugins.some((plugin) => plugin.name === provider);
  const hint = installed ? `the installed ${provider} does not have it; a newer version may` : `install ${provider}`;
  return { known: true, installed, hint };
}

function nearHint(near: string | undefined, installed: readonly string[]): string {
  if (near === undefined) return "";
  const from = installed.includes(near) ? undefined : packageFor("scheme", near);
  return `did you mean "${near}:"?${from === undefined ? "" : ` (install ${from})`} `;
}
