import { API_VERSION, definePlugin } from "@mqb/sdk";
import type { DownloadOptions } from "./config.ts";
import { download } from "./endpoint.ts";

export type { DownloadOptions };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    download: DownloadOptions;
  }
  interface EndpointSides {
    download: "input";
  }
}

export default definePlugin({ name: "@mqb/download", apiVersion: API_VERSION, endpoints: { download } });
