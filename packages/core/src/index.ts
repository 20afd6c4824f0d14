/** The API for applications that run routes. Includes everything in `@mqb/core/plugin`. */

export { type Bridge, type BridgeOptions, createBridge, type StartResult } from "./bridge/bridge.ts";
export type { HandlerPlan } from "./config/check-handler.ts";
export { type CheckedRoute, checkRoute, type RoutePlan } from "./config/check-route.ts";
export { defineConfig } from "./config/define-config.ts";
export { nearest, suggest } from "./config/nearest.ts";
export { formatPath, type Path } from "./util/path.ts";
export type { Problem } from "./errors/diagnostic.ts";
export { problemCodes } from "./config/problem-codes.ts";
export { type ResolvedEndpoint, type ResolvedMiddleware, withAliasDefaults } from "./config/resolve.ts";
export { ROUTE_FIELDS, type RouteOptions } from "./config/route-options.ts";
export type { DeliveryPolicy } from "./contract/delivery-policy.ts";
export type { FailurePolicy, RouteStep } from "./contract/failures.ts";
export { coreErrors } from "./errors/errors.ts";
export { type PluginManifest, readManifest, SUPPORTED_API_VERSIONS } from "./plugin/manifest.ts";
export * from "./plugin/registry.ts";
export * from "./plugin.ts";
export type { AccountingSnapshot, Settlement } from "./route/status/accounting.ts";
export type { DropCount } from "./route/status/accounting.ts";
export { describeGuarantee, type InferredGuarantee } from "./config/guarantee.ts";
export type { Route, RouteRunOptions, StopOptions } from "./route/route.ts";
export type {
  RecentError,
  RouteAttention,
  RouteFailure,
  RouteLag,
  RouteResult,
  RouteRole,
  RouteState,
  RouteStatus,
  ScheduleStatus,
} from "./route/status/status.ts";
export type { Injection } from "./route/source/injector.ts";
