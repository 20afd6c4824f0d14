import type { Plugin } from "@mqb/sdk";
import { forkHelper } from "./client.ts";
import type { IbmMqConfig } from "./config.ts";
import { createPlugin } from "./connector.ts";

export type { IbmMqConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    ibmmq: IbmMqConfig;
  }
}

/** The `ibmmq` endpoint. */
const plugin: Plugin = createPlugin(forkHelper);
export default plugin;
