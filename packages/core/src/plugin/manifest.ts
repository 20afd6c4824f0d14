import { isMap } from "../util/value-type.ts";
import { API_VERSION } from "../contract/plugin.ts";
import { coreErrors } from "../errors/errors.ts";

/** The `mqb` field of a plugin's package.json, which lists its components so that hosts can import it on demand. */
export interface PluginManifest {
  readonly apiVersion: number;
  readonly endpoints: readonly string[];
  /** Endpoints that other plugins may also provide. */
  readonly shared: readonly string[];
  readonly middlewares: readonly string[];
  readonly stores: readonly string[];
  readonly schemes: readonly string[];
  /** The keys of the plugin's `services`, such as `scheduler` or `expressions`. */
  readonly services: readonly string[];
  /** The JSON Schemas of its configurations, relative to the package. */
  readonly schema?: string;
}

/** The supported plugin API versions. */
export const SUPPORTED_API_VERSIONS: readonly number[] = [API_VERSION];

/**
 * Returns the manifest of a parsed package.json, or `undefined` if the package is not a plugin.
 * @throws A `config` error for an invalid manifest or an unsupported API version.
 */
export function readManifest(packageJson: unknown, packageName: string): PluginManifest | undefined {
  const raw = isMap(packageJson) ? packageJson["mqb"] : undefined;
  if (raw === undefined) return undefined;
  const invalid = (reason: string) => coreErrors.BAD_MANIFEST({ package: packageName, reason });
  if (!isMap(raw)) throw invalid("it must be an object");
  checkApiVersion(packageName, raw["apiVersion"]);
  const names = (key: string): string[] => {
    const list = raw[key] ?? [];
    if (!Array.isArray(list) || list.some((name) => typeof name !== "string"))
      throw invalid(`"${key}" must be a list of names`);
    return list;
  };
  const schema = raw["schema"];
  if (schema !== undefined && typeof schema !== "string") throw invalid(`"schema" must be a path`);
  return {
    apiVersion: raw["apiVersion"] as number,
    endpoints: names("endpoints"),
    shared: names("shared"),
    middlewares: names("middlewares"),
    stores: names("stores"),
    schemes: names("schemes"),
    services: names("services"),
    ...(schema === undefined ? {} : { schema }),
  };
}

export function checkApiVersion(plugin: string, offered: unknown): void {
  if (SUPPORTED_API_VERSIONS.includes(offered as number)) return;
  throw coreErrors.API_VERSION({ plugin, offered, wanted: SUPPORTED_API_VERSIONS.join(" or ") });
}
