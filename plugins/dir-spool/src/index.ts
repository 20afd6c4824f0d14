import { access, constants, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import {
  API_VERSION,
  type ClientContext,
  defineConnector,
  definePlugin,
  findMqbError,
  isTemplate,
  type Plugin,
} from "@mqb/sdk";
import type { ProbeContext, ProbeResult, RetainedLog } from "@mqb/sdk/commands";
import { pathProblem } from "@mqb/sdk/unstable";
import { type Config, check, type DirSpoolConfig, schema } from "./config.ts";
import { classify, codeOf, ignoreMissing } from "./errors.ts";
import { readHolder } from "./lock.ts";
import { sink } from "./sink.ts";
import { copy, source, backlog } from "./source.ts";
import { Spool } from "./spool.ts";

export type { DirSpoolConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    dir_spool: DirSpoolConfig;
  }
}

/** The `mqb doctor` checks of an endpoint. */
async function probe(context: ProbeContext & ClientContext<Config, Spool>): Promise<ProbeResult[]> {
  const { client: spool, config, side } = context;
  const identity = `spool ${spool.root}`;
  let existing = spool.root;
  while (!(await stat(existing).catch(ignoreMissing)) && existing !== dirname(existing)) existing = dirname(existing);
  const writes = side === "output" || config.drain_on_read;
  if (writes || existing !== spool.root) await access(existing, constants.W_OK);
  if (existing !== spool.root) return [{ check: "exists", ok: true, detail: "it will be created", identity }];
  const results: ProbeResult[] = [
    { check: "exists", ok: true, detail: `the spool has ${await spool.count()} chunks`, identity },
  ];
  const file = side === "output" ? config.producer_file : config.consumer_file;
  const holder = writes && config.claim === "exclusive" ? await readHolder(spool.path(file)) : undefined;
  if (holder?.isAlive) {
    const hint = "stop that process before starting this route";
    results.push({ check: "lock", ok: false, detail: `${file} is held by ${holder.description}`, hint });
  }
  return results;
}

function deadLetterStore(config: Config, suffix: string): RetainedLog | string {
  const { path, naming_pattern, shard_depth, shard_width, payload_extension, metadata_extension } = config;
  if (isTemplate(path)) return "it writes to more than one directory";
  const layout = { shard_depth, shard_width, payload_extension, metadata_extension };
  const shared = { ...layout, path: path.replace(/[/\\]+$/, "") + suffix };
  return {
    input: { ...shared, drain_on_read: false },
    output: { ...shared, naming_pattern },
    isMissing: (error) => findMqbError(error, ({ cause }) => codeOf(cause) === "ENOENT") !== undefined,
    payloadOnly: metadata_extension === "",
  };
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
    messaging: ({ path }) => ({ destination: path }),
    check,
    uri: { schemes: ["spool", "dir-spool", "dirspool"], localPath: "path" },
    target: (config) => `spool ${config.path}`,
    client: {
      connect: async (config, { baseDir }) => new Spool(resolve(baseDir, config.path), config),
      close: () => {},
    },
    classify,
    backlog,
    source,
    sink,
    destination: { option: "path", validate: pathProblem },
    commands: {
      identity: ({ path }, { baseDir }) => ({ path: resolve(baseDir, path) }),
      restartWarning: (written) =>
        written["drain_on_read"] !== false
          ? undefined
          : "the queue keeps the messages that were read, so a restart reads them again; set drain_on_read=true",
      copy,
      examples: [
        { description: "Add messages", command: "mqb copy orders.jsonl spool:queue" },
        { description: "Print them and leave them in place", command: "mqb copy spool:queue - --peek" },
        { description: "Take them out", command: "mqb copy spool:queue taken.jsonl --drain" },
      ],
      deadLetterStore,
      probe,
    },
  }),
});
export default plugin;
