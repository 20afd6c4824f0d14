import type { ConfigSchema, Logger, OpenContext, Side } from "@mqb/core/plugin";

/** The context passed to a factory, in addition to the route name and configuration. */
export interface FactoryContext {
  /** The configuration path in the route, e.g. `output` or `input.middlewares[0].mask`. */
  readonly path: string;
  readonly side: Side;
  readonly log: Logger;
  /** Aborted when startup is canceled, and after the route's endpoints are closed. */
  readonly signal: AbortSignal;
  /** The base directory for relative paths. */
  readonly baseDir: string;
  /** The route ends at the first empty batch. */
  readonly draining: boolean;
}

export function factoryContext({ path, side, log, signal, baseDir, drain }: OpenContext): FactoryContext {
  return { path, side, log, signal, baseDir, draining: drain !== undefined };
}

/** Factories validate their own configuration. */
export const ANY_CONFIG: ConfigSchema = {
  "~standard": {
    version: 1,
    vendor: "mqb",
    validate: (value) => ({ value }),
    jsonSchema: { input: () => ({}) },
  },
};
