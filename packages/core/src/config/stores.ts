import type { StoreDefinition } from "../contract/plugin.ts";
import { type ConfigSchema, type JsonSchema, jsonSchemaOf } from "../contract/schema.ts";
import { storeScheme } from "../contract/store.ts";
import { coreErrors } from "../errors/errors.ts";
import type { Registry } from "../plugin/registry.ts";
import { isMap } from "../util/value-type.ts";

interface StoreField {
  readonly path: readonly string[];
  readonly url: string;
}

/** Returns the store for a URL or file path. Throws a `config` error that names the package to install. */
export function findStore(url: string, registry: Registry): StoreDefinition {
  const scheme = storeScheme(url) ?? "file";
  const found = registry.store(scheme);
  if (found) return found.definition;
  const install = registry.packageFor("store", scheme);
  throw coreErrors.NO_STORE({ scheme, known: registry.names("store"), ...(install ? { install } : {}) });
}

/**
 * Lists the URLs in fields marked `"x-mqb-store": true`. A component that implements some schemes itself marks the field
 * with `{ except: [schemes] }`. Values without a scheme are skipped because they can also be table names.
 */
export function storeFields(schema: ConfigSchema, config: unknown): StoreField[] {
  // Generating a JSON Schema costs startup time, so only do it for configurations that contain a URL.
  return urlFields(config, []).filter(({ path, url }) => isStoreField(jsonSchemaOf(schema), path, storeScheme(url)!));
}

/** Configurations built in code can be cyclic. */
const MAX_DEPTH = 4;

function urlFields(value: unknown, path: readonly string[]): StoreField[] {
  if (typeof value === "string") return storeScheme(value) ? [{ path, url: value }] : [];
  if (!isMap(value) || ArrayBuffer.isView(value) || path.length === MAX_DEPTH) return [];
  return Object.entries(value).flatMap(([key, member]) => urlFields(member, [...path, key]));
}

function isStoreField(schema: JsonSchema | undefined, path: readonly string[], scheme: string): boolean {
  if (!schema) return false;
  const variants = ["anyOf", "oneOf", "allOf"].flatMap((key) => (schema[key] as JsonSchema[] | undefined) ?? []);
  if (variants.some((variant) => isStoreField(variant, path, scheme))) return true;
  if (path.length > 0) return isStoreField(schema.properties?.[path[0]!], path.slice(1), scheme);
  const marker = schema["x-mqb-store"] as boolean | { except: readonly string[] } | undefined;
  return typeof marker === "object" ? !marker.except.includes(scheme) : marker === true;
}
