import { definePlugin } from "@mqb/core/plugin";
import { controlMetadata } from "./control-metadata.ts";
import { http } from "./endpoint.ts";
import type { HttpOptions } from "./config.ts";
import { httpScheme, httpsScheme } from "./uri.ts";

export { httpErrors } from "./errors.ts";
export type { HttpConfig, HttpOptions } from "./config.ts";
export { http };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    http: HttpOptions;
  }
}

export default definePlugin({
  name: "@mqb/http",
  apiVersion: 1,
  endpoints: { http },
  controlMetadata,
  schemes: { http: httpScheme, https: httpsScheme },
});
