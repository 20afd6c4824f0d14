/**
 * The hooks through which an endpoint supports commands such as `mqb copy`, `mqb doctor` and `mqb dlq`. A route needs none
 * of them. They follow the commands, so this entry may change in a minor release.
 * @module
 */

// `mqb doctor`: probes.
export { failedProbe, type ProbeContext, type ProbeResult, templateProbe } from "./commands/probe.ts";
export { probeClient } from "./connector/define.ts";

// The hooks, and helpers that implement them.
export type { CheckpointValue } from "./state/checkpoint-types.ts";
export type { CopyDefinition, CopyRequest, CopySource, CopyTarget, Example, RawConfig } from "./commands/copy.ts";
export {
  type ConsumingQueue,
  DEAD_LETTER,
  fromLetterRecord,
  outputDigest,
  type RetainedLog,
  toLetterRecord,
} from "./commands/dead-letter.ts";
export type { EndpointCommands, MiddlewareCommands, StepRequest, StoreCommands } from "./commands/definition.ts";
export { ONLY_INSERTS, onlyInserts, type ReplayEffect } from "./commands/replay.ts";
export { replayErrors } from "./commands/replay-errors.ts";
export { type StepRoute, type StoredRows, type StoreRequest, storedRowsOf } from "./commands/stored-rows.ts";
export type { ReadableColumn, ReadableTable, TableReader } from "./commands/table-reader.ts";
export { type EndpointTraits, type StepTraits, tableTraits } from "./commands/traits.ts";
export type { ConnectorCommands } from "./connector/define.ts";
export { withAbsoluteTimes } from "./commands/relative-times.ts";
export { withOverwrite } from "./sink/overwrite.ts";
export { restartDefault } from "./source/restart.ts";

// The names of positions.
export {
  addressOf,
  type EndpointIdentity,
  httpAddressOf,
  type IdentityContext,
  selectionTokens,
} from "./commands/identity.ts";
export { isCopyPosition, isRoutePosition, routePositionName } from "./state/position-names.ts";
