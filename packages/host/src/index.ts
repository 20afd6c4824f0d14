/** Plugin discovery, route supervision and the operations that the CLI and other front ends expose. */

export { isConfigured } from "./configuration/read.ts";
export type { ConfigurationSource, Installation, LoggerRequest } from "./context.ts";
export { type ErrorReport, errorChain, hintOf, hostErrors, reportError, systemReason } from "./errors.ts";
export { createHost, type ExecuteOptions, type Host, type HostOptions, type McpServer } from "./host.ts";
export type { InstanceRecord, Summary } from "./instances/record.ts";
export { type LocalProcess, localProcesses, serveLocalSocket } from "./instances/socket.ts";
export {
  defineOperation,
  type InputOf,
  type Notice,
  type Operation,
  type OperationContext,
  type OutputOf,
  type Progress,
} from "./operation.ts";
export { type CopyCounts, describeCounts, groupDigits } from "./operations/copy/counts.ts";
export * as operations from "./operations/index.ts";
export type { Problem } from "./operations/problems.ts";
export type { Field } from "./plugins/fields.ts";
export { withInstallCommands } from "./plugins/install-command.ts";
export type {
  RowDifference,
  TableComparison,
  TableReport,
  VerifyOptions,
} from "./plugins/verifier.ts";
export type { RunOptions, Supervisor } from "./supervisor/supervisor.ts";
export { DURATION_FORMAT, parseShutdownTimeout } from "./supervisor/shutdown.ts";
