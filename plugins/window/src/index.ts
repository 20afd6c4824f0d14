import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { window } from "./definition.ts";

export type { WindowConfig } from "./config.ts";
export { errors } from "./errors.ts";

/** The middleware `window`. */
const plugin: Plugin = definePlugin({ name: "@mqb/window", apiVersion: API_VERSION, middlewares: { window } });
export default plugin;
