import { redactUri } from "@mqb/config/uri";
import type { EndpointConfig, UriConfig } from "@mqb/core/plugin";

/** A URI, or an endpoint configuration such as `{ ref: "orders" }`. Equal targets share one connection. */
export type Target = UriConfig | EndpointConfig<"output">;

/** The options that name the destination of an endpoint, the most specific first. */
const NAME_OPTIONS = ["topic", "subject", "queue", "exchange", "stream", "table", "collection", "path", "url", "name"];

/** Names a target for errors. It omits the other options, because any of them may be a secret. */
export function describeTarget(target: Target): string {
  if (typeof target === "string") return withoutOptions(target);

  const [type = "the target", options] = Object.entries(target ?? {}).find(([key]) => key !== "middlewares") ?? [];
  const candidates = [options, ...NAME_OPTIONS.map((name) => (options as Record<string, unknown> | null)?.[name])];
  const name = candidates.find((candidate) => typeof candidate === "string");
  return name === undefined ? type : `${type} "${withoutOptions(name)}"`;
}

function withoutOptions(uri: string): string {
  return redactUri(uri).replace(/[?|].*/s, "");
}

/** Copies the plain objects and arrays of a configuration. Functions and instances, such as a client, keep their identity. */
export function snapshot(config: unknown): unknown {
  if (Array.isArray(config)) return config.map(snapshot);
  if (typeof config !== "object" || config === null) return config;

  const prototype: unknown = Object.getPrototypeOf(config);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain ? Object.fromEntries(Object.entries(config).map(([key, value]) => [key, snapshot(value)])) : config;
}
