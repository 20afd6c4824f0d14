import type { OpenContext } from "@mqb/core/plugin";

/** Identifies a value of type `T` that the components of one route share. See {@link routeKey}. */
export interface RouteKey<T> {
  /** Returns the value for the context's route, creating it on first use. */
  of(context: Pick<OpenContext, "local" | "route">): T;
}

/**
 * Creates a key for a value that connects the components of one route, such as its source and its sink. For the state of a
 * single component, use `sessionKey`.
 *
 * The value lasts as long as the bridge: it survives reconnects, and a later route of the same name gets it too. A component
 * should therefore remove what it has registered when it closes.
 *
 * @param name Must be unique, so start it with the package's name. Keys are compared by name, because a source and a sink
 *   may have loaded separate copies of the module that declares the key.
 * @example
 * const OUTPUT_QUEUES = routeKey("mqb-plugin-acme output queues", () => new Set<string>());
 * // In the sink, which opens first:
 * OUTPUT_QUEUES.of(context).add(config.queue);
 * // In the source:
 * const readsOwnOutput = OUTPUT_QUEUES.of(context).has(config.queue);
 */
export function routeKey<T>(name: string, create: () => T): RouteKey<T> {
  // The length separates the two names, which may contain any character.
  const prefix = `route key ${name.length} ${name} `;
  return { of: (context) => context.local(prefix + context.route, create) };
}
