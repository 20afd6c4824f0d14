import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { transform } from "./definition.ts";
import { edit } from "./edit/definition.ts";
import type { EditConfig } from "./edit/options.ts";
import { type FlattenConfig, flatten } from "./flatten.ts";
import { parse } from "./parse/definition.ts";
import type { ParseConfig } from "./parse/options.ts";
import { type SplitConfig, split } from "./split.ts";

export type { TransformConfig } from "./config.ts";
export { errors } from "./errors.ts";

export type { EditConfig, FlattenConfig, ParseConfig, SplitConfig };

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly edit: EditConfig;
    readonly flatten: FlattenConfig;
    readonly parse: ParseConfig;
    readonly split: SplitConfig;
  }
}

/** The middlewares `transform`, `edit`, `flatten`, `split` and `parse`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/transform",
  apiVersion: API_VERSION,
  middlewares: { transform, edit, flatten, split, parse },
});
export default plugin;
