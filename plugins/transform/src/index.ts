import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { transform } from "./definition.ts";
import type { EditConfig } from "./edit.ts";
import { edit } from "./edit.ts";
import { type HandlerConfig, handler } from "./handler.ts";
import { type SplitConfig, split } from "./split.ts";

export type { TransformConfig } from "./config.ts";
export { errors } from "./errors.ts";

export type { EditConfig, HandlerConfig, SplitConfig };

declare module "@mqb/sdk" {
  interface MiddlewareConfigs {
    readonly edit: EditConfig;
    readonly split: SplitConfig;
    readonly handler: HandlerConfig;
  }
  interface MiddlewareSides {
    readonly handler: "output";
  }
}

/** The middlewares `transform`, `edit`, `split` and `handler`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/transform",
  apiVersion: API_VERSION,
  middlewares: { transform, edit, split, handler },
});
export default plugin;
