import { proxySchema, tlsSchema } from "@mqb/net";
import { authSchema, checkBaseUrl, orJsonText, toHttpUrl } from "@mqb/net/http-client";
import { describeError, type Diagnostic, Diagnostics, field, integer, milliseconds } from "@mqb/sdk";
import { parseTemplate } from "@mqb/sdk/unstable";
import * as z from "zod";

/** Both endpoints accept all of these schemes. */
const PLAINTEXT = {
  schemes: {
    http: "https://",
    openai: "openai+https://",
    "openai-chat": "openai-chat+https://",
    "openai-embeddings": "openai-embeddings+https://",
  },
};

export const EMBEDDINGS_SCHEME = "openai-embeddings";
export const CHAT_SCHEMES = ["openai-chat", "openai"];

const template = (description: string) => z.string().min(1).meta({ description, "x-mqb-template": true });

const common = z.strictObject({
  model: z.string().min(1).meta({ description: "Model name." }),
  url: field(z.string().min(1), "https://api.openai.com/v1", {
    description: "Base URL; `/v1` is added if it has no path.",
  }),
  api_key: z
    .string()
    .regex(/^[!-~]*$/, { error: "expected printable ASCII without spaces or line breaks" })
    .nullish()
    .meta({ secret: true, description: "Sent as a bearer token." }),
  auth: orJsonText(authSchema)
    .nullish()
    .meta({ description: "Token or signature authentication, instead of `api_key`." }),
  tls: orJsonText(tlsSchema).nullish().meta({ description: "TLS settings for an https URL." }),
  proxy: proxySchema,
  request_timeout_ms: field(milliseconds(), 300_000, { description: "Longest wait for a response; 0 disables it." }),
  max_request_bytes: field(integer(1), 10_485_760, { description: "Larger batches are split." }),
});

const embeddingsOptions = common.extend({
  input: template("Template of the text to embed."),
  dimensions: integer(1).nullish().meta({ description: "Length of the vectors, if the model can shorten them." }),
});

export const embeddingsSchema = embeddingsOptions.meta({
  "x-mqb-examples": [{ model: "text-embedding-3-small", input: "${payload:text}", api_key: "${KEY}" }],
  "x-mqb-plaintext": PLAINTEXT,
  "x-mqb-groups": {
    common: "model input api_key",
  },
});

const chatOptions = common.extend({
  prompt: template("Template of the user message."),
  system: template("Template of the system message.").nullish(),
  json: field(z.boolean(), false, {
    description: "Request a JSON object, and reply with it instead of a JSON string.",
  }),
  options: orJsonText(z.record(z.string(), z.unknown()))
    .nullish()
    .meta({ description: "Additional members of the request body, such as `temperature`." }),
  concurrency: field(integer(1), 8, { description: "Concurrent requests per batch." }),
  messages_per_request: integer(1)
    .nullish()
    .meta({ description: "Answer up to this many numbered prompts with one completion." }),
});

export const chatSchema = chatOptions.meta({
  "x-mqb-examples": [{ model: "gpt-4o-mini", prompt: "Summarize: ${payload:text}", api_key: "${KEY}" }],
  "x-mqb-plaintext": PLAINTEXT,
  "x-mqb-groups": {
    common: "model prompt system json api_key",
  },
});

/** The `openai_embeddings` configuration as a user writes it. */
export type OpenAiEmbeddingsConfig = z.input<typeof embeddingsSchema>;
/** The `openai_chat` configuration as a user writes it. */
export type OpenAiChatConfig = z.input<typeof chatSchema>;
export type CommonConfig = z.output<typeof common>;
export type EmbeddingsConfig = z.output<typeof embeddingsSchema>;
export type ChatConfig = z.output<typeof chatSchema>;

export function baseUrl(config: CommonConfig): string {
  const url = toHttpUrl(config.url, EMBEDDINGS_SCHEME, ...CHAT_SCHEMES);
  return URL.parse(url)?.pathname === "/" ? url.replace(/\/?$/, "/v1") : url;
}

export function check(
  config: CommonConfig & Partial<Omit<EmbeddingsConfig & ChatConfig, keyof CommonConfig>>,
): Diagnostic[] {
  const report = new Diagnostics(checkBaseUrl(baseUrl(config), config.tls));
  if (config.api_key && config.auth) report.error("auth", "auth cannot be combined with api_key");
  for (const name of ["model", "messages", "stream"])
    if (config.options && name in config.options) report.error("options", `options must not set "${name}"`);
  for (const name of ["input", "prompt", "system"] as const) {
    try {
      const variesByMessage = parseTemplate(config[name] ?? "", process.env).some(
        (segment) => typeof segment !== "string",
      );
      if (name === "system" && variesByMessage && config.messages_per_request)
        report.error(name, "with messages_per_request, system is shared by several messages and cannot contain tokens");
    } catch (error) {
      report.error(name, describeError(error));
    }
  }
  return report.all;
}
