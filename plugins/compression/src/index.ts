import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { compression } from "./compression.ts";

export type { CompressionConfig } from "./compression.ts";
export { errors } from "./errors.ts";

/** The middleware `compression`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/compression",
  apiVersion: API_VERSION,
  middlewares: { compression },
});
export default plugin;
