import type { EndpointCommands } from "../commands/definition.ts";

/** Implements `EndpointCommands.withOverwrite` for an output with the option `load_mode`. */
export const withOverwrite: NonNullable<EndpointCommands["withOverwrite"]> = (rawConfig) => ({
  ...rawConfig,
  load_mode: "replace",
});
