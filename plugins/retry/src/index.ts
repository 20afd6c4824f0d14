import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { isDatabase } from "@mqb/sql/due";
import { middleware } from "./definition.ts";

export { errors } from "./errors.ts";

/** Enables the `store` of a route's `retry`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/retry",
  apiVersion: API_VERSION,
  services: { "retry-store": { accepts: isDatabase, middleware } },
});
export default plugin;
