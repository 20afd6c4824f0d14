import { resolve } from "node:path";
import { API_VERSION, defineConnector, definePlugin, type Plugin, pathProblem } from "@mqb/sdk";
import { type Config, check, type DirSpoolConfig, schema } from "./config.ts";
import { classify } from "./errors.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";
import { Spool } from "./spool.ts";

export type { DirSpoolConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    dir_spool: DirSpoolConfig;
  }
}

/** The `dir_spool` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/dir-spool",
  apiVersion: API_VERSION,
  ...defineConnector<Config, Spool>({
    name: "dir_spool",
    aliases: ["spool", "dirspool"],
    description: "A crash-safe queue in a directory, with one file per message",
    schema,
    check,
    uri: { schemes: ["spool", "dir-spool", "dirspool"], localPath: "path" },
    target: (config) => `spool ${config.path}`,
    client: {
      connect: async (config, { baseDir }) => new Spool(resolve(baseDir, config.path), config),
      close: () => {},
    },
    classify,
    source,
    sink,
    destination: { option: "path", validate: pathProblem },
    probe,
  }),
});
export default plugin;
