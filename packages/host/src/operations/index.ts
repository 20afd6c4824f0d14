// Every export of this module is an operation, and is listed in `Host.operations`.
export { catalog, describe } from "./catalog.ts";
export { check } from "./check.ts";
export { checkpointReset, checkpointSet, checkpointShow } from "./checkpoint.ts";
export { configExport, configSchema, configShow, configSource, toCli } from "./config.ts";
export { copy } from "./copy/copy.ts";
export { dlqDiscard, dlqList, dlqPeek, dlqReplay } from "./dlq/dlq.ts";
export { doctor } from "./doctor.ts";
export { dryRun } from "./dry-run.ts";
export { explain, routeExplain } from "./explain.ts";
export { init } from "./init.ts";
export { instances, serverInfo } from "./instances.ts";
export { pluginsInfo, pluginsList } from "./plugins.ts";
export { publish } from "./publish.ts";
export { routeCreate, routeMessages, routeRemove, routeWait } from "./route-lifecycle.ts";
export {
  configApply,
  configReload,
  metrics,
  routePause,
  routeResume,
  routeRun,
  routeSend,
  routeStart,
  routeStatus,
  routeStop,
  routesList,
  routeTap,
} from "./routes.ts";
export { stateCheck, stateRepair } from "./state/state.ts";
export { routeTest } from "./test/test.ts";
export { verify, verifyRepair } from "./verify.ts";
