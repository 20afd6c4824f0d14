import { definePlugin } from "@mqb/sdk";
import type { HttpOptions } from "./config.ts";
import { controlMetadata, http } from "./endpoint.ts";
import { httpScheme, httpsScheme } from "./uri.ts";

export type { HttpConfig, HttpOptions } from "./config.ts";
export { httpErrors } from "./errors.ts";
export { http };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    http: HttpOptions;
  }
}

export default definePlugin({
  name: "@mqb/http",
  apiVersion: 2,
  endpoints: { http },
  controlMetadata,
  schemes: { http: httpScheme, https: httpsScheme },
});
