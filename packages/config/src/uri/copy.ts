import type { Registry } from "@mqb/core";
import { isMap, type Side } from "@mqb/core/plugin";
import type { CopyRequest, CopySource, CopyTarget } from "@mqb/sdk/commands";
import type { Environment } from "../document/substitute.ts";
import { splitEndpoint } from "./canonical.ts";
import { type AdjustEndpoint, endpointFromUri } from "./endpoint.ts";

type Endpoint = Readonly<Record<string, unknown>>;

/** The flags of `mqb copy` that endpoints interpret. */
export type CopyFlags = Omit<CopyRequest, "uri" | "peer" | "middlewares" | "isNested" | "isSourceStored">;

/** A copy without flags. */
export const NO_COPY_FLAGS: CopyFlags = {
  drain: undefined,
  peek: false,
  last: undefined,
  limit: undefined,
  resume: undefined,
};

export interface CopyEndpoints {
  readonly input: Endpoint;
  readonly output: Endpoint;
  /** What the source declares about this copy, if it has copy defaults. */
  readonly source: CopySource | undefined;
  /** The same for a changed input, such as one that resumes. */
  describe?(input: Endpoint): CopySource | undefined;
  /** The notices of the targets. */
  readonly notices?: readonly string[];
  /** The endpoint types that replace those of the URIs. Their plugins may not be loaded. */
  readonly replacements: readonly string[];
}

/**
 * Converts the URIs of a copy to endpoints with their copy defaults (`EndpointCommands.copy`). The endpoints nested in a
 * structural one, such as the targets of `fanout`, get theirs too. Those of middlewares, such as `dlq`, do not.
 * @throws A `config` error for an invalid URI, or for flags that an endpoint cannot honor.
 */
export function copyEndpoints(
  uris: Readonly<Record<Side, string>>,
  flags: CopyFlags,
  registry: Registry,
  environment?: Environment,
): CopyEndpoints {
  const replacements: string[] = [];
  let source: CopySource | undefined;
  let describe: CopyEndpoints["describe"];
  const notices: string[] = [];
  const convert = (side: Side, peer: Endpoint, drain: boolean | undefined): Endpoint => {
    const ofPeer = splitEndpoint(peer, side)?.middlewares ?? [];
    const adjust: AdjustEndpoint = ({ type, config }, uri, depth) => {
      const copy = registry.endpoint(type)!.definition.commands?.copy;
      const middlewares = [...uri.middlewares, ...ofPeer].map(({ name }) => name);
      const request = {
        ...flags,
        drain,
        uri,
        middlewares,
        peer: partsOf(peer),
        isNested: depth > 0,
        isSourceStored: source?.isStored === true,
      };
      const written = isMap(config) ? config : {};
      const result: CopyTarget | undefined = copy?.[side === "input" ? "source" : "target"]?.(written, request);
      if (side === "input" && depth === 0) {
        source = result as CopySource | undefined;
        if (result?.endpoint === undefined) describe = (input) => copy?.source?.(partsOf(input).config, request);
      } else if (result?.notice !== undefined) notices.push(result.notice);
      if (result?.endpoint !== undefined) replacements.push(result.endpoint);
      return { type: result?.endpoint ?? type, config: result && result.config !== written ? result.config : config };
    };
    return endpointFromUri(uris[side], side, registry, environment, adjust);
  };
  const input = convert("input", endpointFromUri(uris.output, "output", registry, environment), flags.drain);
  const output = convert("output", input, flags.drain ?? (flags.peek || source?.endsByDefault === true));
  return { input, output, source, replacements, notices, ...(describe && { describe }) };
}

function partsOf(endpoint: Endpoint): CopyRequest["peer"] {
  const [type = "", config] = Object.entries(endpoint).find(([key]) => key !== "middlewares") ?? [];
  return { type, config: isMap(config) ? config : {}, ...("middlewares" in endpoint && { hasMiddlewares: true }) };
}
