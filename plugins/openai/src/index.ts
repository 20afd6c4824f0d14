import { apiSchemes, type HttpClient } from "@mqb/net/http-client";
import {
  API_VERSION,
  type Connector,
  type ConnectorOptions,
  defineConnector,
  definePlugin,
  type Plugin,
} from "@mqb/sdk";
import { type EndpointCommands, probeClient } from "@mqb/sdk/commands";
import { chat } from "./chat.ts";
import { client } from "./client.ts";
import {
  baseUrl,
  CHAT_SCHEMES,
  type CommonConfig,
  chatSchema,
  check,
  EMBEDDINGS_SCHEME,
  embeddingsSchema,
  type OpenAiChatConfig,
  type OpenAiEmbeddingsConfig,
} from "./config.ts";
import { embeddings } from "./embeddings.ts";

export type { OpenAiChatConfig, OpenAiEmbeddingsConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    openai_embeddings: OpenAiEmbeddingsConfig;
    openai_chat: OpenAiChatConfig;
  }
  interface EndpointSides {
    openai_embeddings: "output";
    openai_chat: "output";
  }
}

const target = (config: CommonConfig): string => `the model "${config.model}" at ${URL.parse(baseUrl(config))?.host}`;

/** Lists the models, which costs nothing. Not every server implements the list. */
const listModels: typeof client = {
  ...client,
  async connect(config, context) {
    const http = await client.connect(config, context);
    try {
      const response = await http.request({ path: "/models", signal: context.signal });
      if (response.status >= 300 && response.status !== 404 && response.status !== 405) throw http.errorFor(response);
      return http;
    } finally {
      await http.close();
    }
  },
};

function connector<Config extends CommonConfig>(
  options: Omit<ConnectorOptions<Config, HttpClient>, "target" | "client">,
): Connector {
  const { name } = options;
  const { endpoints, schemes } = defineConnector<Config, HttpClient>({ ...options, target, client, check });
  const endpoint = endpoints[name]!;
  const probe: EndpointCommands["probe"] = (config, context) =>
    probeClient({ name, target, client: listModels }, config as Config, context);
  return { endpoints: { [name]: { ...endpoint, commands: { ...endpoint.commands, probe } } }, schemes };
}

const embeddingsConnector = connector({
  name: "openai_embeddings",
  description: "Replies with embeddings from an OpenAI-compatible API",
  schema: embeddingsSchema,
  uri: { schemes: apiSchemes(EMBEDDINGS_SCHEME) },
  sink: embeddings,
});

const chatConnector = connector({
  name: "openai_chat",
  description: "Replies with chat completions from an OpenAI-compatible API",
  schema: chatSchema,
  uri: { schemes: apiSchemes(...CHAT_SCHEMES) },
  sink: chat,
});

/** The `openai_embeddings` and `openai_chat` endpoints. */
const plugin: Plugin = definePlugin({
  name: "@mqb/openai",
  apiVersion: API_VERSION,
  endpoints: { ...embeddingsConnector.endpoints, ...chatConnector.endpoints },
  schemes: { ...embeddingsConnector.schemes, ...chatConnector.schemes },
});
export default plugin;
