import { type EndpointDefinition, isMap, type Plugin, type SchemeDefinition } from "@mqb/core/plugin";
import { type Opened, thirdPartyPlugin } from "../../../../packages/config/test/third-party-plugin.ts";
import { workspacePlugins } from "../../../../packages/config/test/workspace.ts";

/** Logs and throws its whole configuration, like a driver that quotes its options. */
const opened: Opened = (config, { log }) => {
  const url = isMap(config) && typeof config["url"] === "string" ? config["url"] : "";
  for (const level of ["debug", "info", "warn", "error"] as const) {
    log[level](`connecting with ${JSON.stringify(config)}`, { config, url });
    log[level](`connecting to ${url}`, { error: new Error(`no ${url}`, { cause: config }) });
  }
  const error = new Error(`cannot connect to ${url} with ${stringsOf(config).join(", ")}`, {
    cause: new Error(JSON.stringify(config)),
  });
  CRASHES[process.env["PLUGIN_CRASH"] ?? ""]?.(error, config);
  throw error;
};

/** Uncaught errors. */
const CRASHES: Readonly<Record<string, (error: Error, config: unknown) => void>> = {
  throws: (error) =>
    void setImmediate(() => {
      throw error;
    }),
  rejects: (error) => void Promise.reject(error),
  "rejects with a value": (_, config) => void Promise.reject(config as Error),
  "throws a string": (_, config) =>
    void setImmediate(() => {
      throw stringsOf(config).join(" ");
    }),
};

/** All strings in a value. */
function stringsOf(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsOf) : [];
}

/** Like real schemes, most of these keep unknown parameters in the URL for the driver. */
const SCHEMES: Readonly<Record<string, SchemeDefinition>> = {
  kafka: { endpoint: "kafka", config: ({ body }) => ({ url: body.replace(/^\/\//, "") }) },
  nats: { endpoint: "nats", config: ({ body }) => ({ url: `nats:${body}` }) },
  postgres: { endpoint: "sqlx", config: ({ body }) => ({ url: `postgres:${body}` }), driverParams: "url" },
  mongodb: { endpoint: "mongodb", config: ({ body }) => ({ url: `mongodb:${body}` }), driverParams: "url" },
  amqp: { endpoint: "amqp", config: ({ body }) => ({ url: `amqp:${body}` }), driverParams: "url" },
  https: { endpoint: "http", config: ({ body }) => ({ url: `https:${body}` }), driverParams: "url" },
};

/** Connectors that the tests use with their real schemas. They fail when they are opened or probed. */
const REAL = ["@mqb/amqp", "@mqb/aws", "@mqb/ibmmq", "@mqb/mongodb"];
const ENTRY = process.env["PLUGIN_ENTRY"] ?? "src/index.ts";

const base = thirdPartyPlugin(opened);
const endpoints: Record<string, EndpointDefinition> = { ...base.endpoints };
for (const { folder } of workspacePlugins().filter(({ name }) => REAL.includes(name))) {
  const { default: plugin } = (await import(new URL(ENTRY, folder).href)) as { default: Plugin };
  for (const [name, { input, output, ...definition }] of Object.entries(plugin.endpoints ?? {})) {
    endpoints[name] = {
      ...definition,
      ...(input && { input: { ...input, open: opened } }),
      ...(output && { output: { ...output, open: opened } }),
      // The generated documents have the same URL scheme for every endpoint.
      check: () => [],
      commands: { ...definition.commands, probe: opened },
    };
  }
}

/** The failing endpoints, as a plugin that can be loaded by its path. */
export default { ...base, endpoints, schemes: SCHEMES };
