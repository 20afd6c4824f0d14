import { OVERWRITE } from "@mqb/reducers";
import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { aggregate } from "./definition.ts";

export type { AggregateConfig } from "./config.ts";
export { errors } from "./errors.ts";

/** The middleware `aggregate`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/aggregate",
  apiVersion: API_VERSION,
  middlewares: { aggregate },
  controlMetadata: [{ key: OVERWRITE, effect: "aggregates a late message as the newest", hostileValue: "true" }],
});
export default plugin;
