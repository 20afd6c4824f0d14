import { checkTls } from "@mqb/net";
import { API_VERSION, defineConnector, definePlugin } from "@mqb/sdk";
import { backlog } from "./backlog.ts";
import type { Acme } from "./client.ts";
import { copy, traits } from "./commands.ts";
import { type Config, schema } from "./config.ts";
import { connect } from "./connect.ts";
import { classify } from "./errors.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";
import "./types.ts";

const connector = defineConnector<Config, Acme>({
  name: "acme",
  description: "Acme queues",
  schema,
  check: (config) => checkTls(config.tls, ["tls"], "client"),
  uri: { schemes: ["acme"], path: "queue" },
  target: (config) => `queue ${config.queue}`,
  client: {
    connect,
    ping: (client) => client.ping(),
    close: (client) => client.end(),
    destroy: (client) => client.destroy(),
  },
  classify,
  commands: { traits, copy },
  backlog,
  source,
  sink,
});

export default definePlugin({ name: "mqb-plugin-acme", apiVersion: API_VERSION, ...connector });
