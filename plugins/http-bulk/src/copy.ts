import { errors } from "@mqb/sdk";
import type { CopyDefinition, EndpointTraits, RawConfig } from "@mqb/sdk/commands";
import { isMap, keyAsIdField } from "@mqb/sdk/unstable";

const STORES_POSITION = "stores its position in checkpoint_store";

/** A copy reads all pages and ends, but follows a stream. */
export const apiCopy: CopyDefinition = {
  source(config) {
    const isStream = isMap(config["read"]) && config["read"]["stream"] != null;
    return {
      config,
      starts: "the first cursor, or the stored position",
      ends: isStream ? "one second without an event" : "the last page",
      endsByDefault: !isStream,
      isStored: !isStream,
      effect: STORES_POSITION,
      ...(!isStream && { honorsLast: "scan" }),
    };
  },
};

/** The option that names the index. */
type IndexOption = "index" | "collection";

/**
 * A copy writes to the index that its URI names.
 * @param withKey Replaces the option `key`.
 */
export function indexTargetCopy(option: IndexOption, withKey = keyAsIdField): CopyDefinition {
  return {
    target(written, { uri, isSourceStored }) {
      const config = withKey(written, uri.scheme);
      // A collection has a schema, so only an index gets these defaults.
      const defaults = { infer_types: true, ...(isSourceStored && config["mode"] == null && { protect_fields: true }) };
      return { config: { ...(option === "index" && defaults), ...requireName(config, option, uri.scheme) } };
    },
  };
}

/**
 * Like `indexTargetCopy`, for an index that is also a source. A copy reads all of it and ends.
 * @param canFollow Whether reading on from the last document finds the new ones.
 */
export function indexCopy(option: IndexOption, canFollow = false): CopyDefinition {
  return {
    ...indexTargetCopy(option),
    source: (config, { uri }) => ({
      config: requireName(config, option, uri.scheme),
      starts: "the first document",
      ends: "the last document",
      endsByDefault: true,
      isStored: true,
      effect: STORES_POSITION,
      ...(!canFollow && { cannotFollow: `to read the ${option} regularly, use a route with a schedule` }),
    }),
  };
}

/** Qdrant always replaces a point by its field `id`. Validation rejects any other key. */
export const pointCopy: CopyDefinition = {
  ...indexCopy("collection"),
  ...indexTargetCopy("collection", ({ key, ...others }) => (key == null || key === "id" ? others : { ...others, key })),
};

/** Rejects a URI without an index. A route defaults the index to its own name, which a copy does not have. */
function requireName(config: RawConfig, option: IndexOption, scheme: string): RawConfig {
  if (config[option] != null) return config;
  const hint = `write ${scheme}://HOST:PORT/${option.toUpperCase()}`;
  throw errors.INVALID_CONFIG({ target: scheme, reason: `the URI names no ${option}` }, { hint });
}

export function indexTraits(): EndpointTraits {
  return { content: "records", storage: "database" };
}
