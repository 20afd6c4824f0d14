/**
 * The parts of the contract that core passes on without reading them. They are empty here, and `@mqb/sdk` adds their members
 * by declaration merging. Plugins and applications do not import this module.
 *
 * No other entry exports these interfaces, so they are augmented through this module only (see `EndpointConfigs`).
 * @module
 */

// biome-ignore-all lint/suspicious/noEmptyInterface: only an interface can be augmented

/** The type of `EndpointDefinition.commands`, for the endpoint's configuration. */
export interface EndpointCommandsSlot<_Config> {}

/** The type of `MiddlewareDefinition.commands`. */
export interface MiddlewareCommandsSlot {}

/** The type of `StoreDefinition.commands`. */
export interface StoreCommandsSlot {}

/** Further members of `InputCapabilities`. They must be optional, because core gives them no default. */
export interface InputCapabilitiesSlot {}

/** Further optional members of `OutputCapabilities`. */
export interface OutputCapabilitiesSlot {}

/** Further optional members of `EndpointHints`. */
export interface EndpointHintsSlot {}
