import type { EndpointCommands } from "../commands/definition.ts";

/** Implements `EndpointCommands.withLoadMode` for an output with the option `load_mode`. */
export const withLoadMode: NonNullable<EndpointCommands["withLoadMode"]> = (rawConfig, mode) => {
  const { load_mode: current, ...rest } = rawConfig;
  if (current === mode) return rawConfig;
  return mode === undefined ? rest : { ...rest, load_mode: mode };
};
