import { resolve } from "node:path";
import { API_VERSION, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { type Config, type SledConfig, schema } from "./config.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";

export type { SledConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    sled: SledConfig;
  }
}

/** The `sled` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/sled",
  apiVersion: API_VERSION,
  ...defineConnector<Config, string>({
    name: "sled",
    description: "An embedded durable queue or log, stored in SQLite",
    schema,
    uri: { schemes: ["sled"], localPath: "path" },
    target: (config) => `tree "${config.tree}" in ${config.path}`,
    // The client is only the directory, because `doctor` must not create or lock the database.
    client: { connect: async (config, { baseDir }) => resolve(baseDir, config.path), close: () => {} },
    source,
    sink,
    destination: { option: "tree", validate: (name) => (name === "" ? "it is empty" : undefined) },
    probe,
  }),
});
export default plugin;
