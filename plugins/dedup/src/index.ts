import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { deduplication } from "./definition.ts";
import { keyDirectories } from "./key-directories.ts";

export type { Range } from "@mqb/state";
export type { DeduplicationConfig, DeduplicationSettings } from "./config.ts";
export { errors } from "./errors.ts";
export { folderOf } from "./location.ts";
export { type FileReport, inspectFolder, isDamaged } from "./log/inspect.ts";
export { type Repaired, repairFolder } from "./log/repair.ts";

/** The middleware `deduplication`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/dedup",
  apiVersion: API_VERSION,
  middlewares: { deduplication },
  services: { keyDirectories },
});
export default plugin;
