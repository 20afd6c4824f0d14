import type { JsonSchema } from "@mqb/core/plugin";
import { SECURITY_MODES } from "../document/settings.ts";
import { orVariable, type Properties, ref } from "./node.ts";

const text = (description: string, more: JsonSchema = {}): JsonSchema => ({
  description,
  type: ["string", "null"],
  ...more,
});

/** The application-level settings. */
export function settingProperties(): Properties {
  return {
    log_level: text("debug, info, warn, error or off; also a list such as `info,kafka=debug`.", { default: "info" }),
    logger: orVariable({
      description: "The log format.",
      default: "plain",
      enum: ["plain", "json", "", null],
    }),
    ui_addr: text("The host:port at which to serve the web console and the admin API."),
    metrics_addr: text("Address at which metrics are served."),
    plugins: {
      description: "Plugins to load: package names, or paths relative to this file.",
      type: ["array", "null"],
      items: { type: "string", minLength: 1 },
      examples: [["@mqb/kafka"]],
    },
    consumers: {
      description: "Routes in the format of the mq-bridge web UI: an endpoint and an output mode.",
      type: ["array", "null"],
      items: ref("consumer"),
    },
    publishers: {
      description: "Named endpoints for consumers and `ref`.",
      anyOf: [
        { type: "array", items: ref("publisher") },
        { type: "object", additionalProperties: { anyOf: [ref("outputEndpoint"), ref("publisher")] } },
        { type: "null" },
      ],
    },
    history: { description: "Belongs to the web UI; has no effect here." },
    env_vars: variables("Variables for `${NAME}`; the environment takes precedence."),
    envVars: variables("Alias of `env_vars`."),
    config_security: {
      description: "How a web UI saves this configuration; has no effect here.",
      type: ["object", "null"],
      properties: {
        mode: {
          enum: [...SECURITY_MODES, null],
        },
      },
    },
    encrypted_config: { description: "An encrypted configuration, which mqb does not read.", not: {} },
    extract_secrets: {
      description: "Belongs to a web UI; has no effect here.",
      type: ["boolean", "null"],
      deprecated: true,
    },
    default_tab: { description: "Belongs to the web UI; has no effect here." },
  };
}

function variables(description: string): JsonSchema {
  return {
    description,
    type: ["object", "null"],
    additionalProperties: { type: ["string", "number", "boolean", "null"] },
  };
}
