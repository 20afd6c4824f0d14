import type { Diagnostic } from "../contract/diagnostic.ts";
import { jsonSchemaOf } from "../contract/schema.ts";
import { findTokens, isSecretName } from "../contract/secrets.ts";
import type { Path } from "./path.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "./resolve.ts";
import { isMap } from "./value-type.ts";

type Component = Pick<ResolvedMiddleware, "name" | "config" | "path"> & {
  readonly definition: Pick<ResolvedMiddleware["definition"], "schema">;
};
type Options = Readonly<Record<string, unknown>>;

/** Unencrypted URL schemes, and how to enable TLS for each. */
const PLAIN: Readonly<Record<string, string>> = {
  amqp: "amqps:// or tls.required",
  mqtt: "mqtts:// or tls.required",
  nats: "tls:// or tls.required",
  redis: "rediss:// or tls.required",
  "redis+sentinel": "rediss+sentinel:// or tls.required",
  valkey: "valkeys:// or tls.required",
  http: "https://",
  meilisearch: "meilisearch+https://",
  elasticsearch: "elasticsearch+https://",
  opensearch: "opensearch+https://",
  typesense: "typesense+https://",
  qdrant: "qdrant+https://",
  openai: "openai+https://",
  "openai-chat": "openai-chat+https://",
  "openai-embeddings": "openai-embeddings+https://",
  ws: "wss://",
  grpc: "grpcs:// or tls.required",
  mongodb: "tls=true in the URL or tls.required",
  postgres: "sslmode=require or stricter in the URL",
  postgresql: "sslmode=require or stricter in the URL",
  mysql: "ssl-mode=REQUIRED or stricter in the URL",
  mariadb: "ssl-mode=REQUIRED or stricter in the URL",
};
const ENCRYPTED =
  /[?&](?:sslmode=(?:require|verify-ca|verify-full)|ssl-mode=(?:required|verify_ca|verify_identity)|(?:tls|ssl)=true)(?:&|$)/i;
/** Secrets that are never sent to the server. An NKey seed only signs a challenge. */
const LOCAL = ["tls", "encryption", "nkey_seed", "webhook_signature"];
/** Limits the search for credentials, because a configuration that is built in code can be cyclic. */
const MAX_DEPTH = 4;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[(?:[0:]+:0*1|::ffff:127(?:\.\d+){3})\]|)$/i;

/** Whether a URL scheme, without the colon, is unencrypted unless an option enables TLS. */
export function isPlainScheme(scheme: string): boolean {
  return Object.hasOwn(PLAIN, scheme);
}

/**
 * Finds the unsafe settings of an endpoint, its middlewares and its nested endpoints. The bridge logs them when a route
 * is created, and `check` reports them. Paths are relative to the route.
 */
export function endpointWarnings(endpoint: ResolvedEndpoint, concurrency = 1): Diagnostic[] {
  const { type: name, config, configPath: path, definition, middlewares, children } = endpoint;
  const components: Component[] = [{ name, config, path, definition }, ...middlewares];
  return [
    ...components.flatMap((one) => [...plainTransport(one), ...certificates(one), ...sequential(one, concurrency)]),
    ...children.flatMap((child) => endpointWarnings(child, concurrency)),
  ];
}

function warning(code: string, path: Path, message: string, hint: string): Diagnostic[] {
  return [{ level: "warning", code, path, message, hint }];
}

function sequential({ name, path, definition }: Component, concurrency: number): Diagnostic[] {
  const reason = concurrency > 1 && jsonSchemaOf(definition.schema)?.["x-mqb-sequential"];
  if (typeof reason !== "string") return [];
  const message = `"${name}" in a route with concurrency ${concurrency}: ${reason}`;
  return warning("MQB_CONFIG_CONCURRENCY", path, message, "set concurrency: 1 where order matters");
}

function certificates({ name, path, config }: Component): Diagnostic[] {
  if (!isMap(config) || !isMap(config["tls"]) || config["tls"]["accept_invalid_certs"] !== true) return [];
  const message = `tls.accept_invalid_certs of "${name}": the server's identity is not verified`;
  const hint = "name the server's CA in tls.ca_file instead";
  return warning("MQB_CONFIG_CERTIFICATES", [...path, "tls", "accept_invalid_certs"], message, hint);
}

function plainTransport({ name, path, config, definition }: Component): Diagnostic[] {
  if (!isMap(config) || typeof config["url"] !== "string") return [];
  const { url, tls } = config;
  if ((isMap(tls) && tls["required"] === true) || ENCRYPTED.test(url)) return [];
  const [, written, rest = ""] = /^(?:([a-z][a-z0-9+._-]*):\/\/)?(.*)$/is.exec(url)!;
  const scheme = written?.toLowerCase();
  // Without a scheme, only the `tls` block enables TLS.
  if (scheme === undefined ? !/^[^/]*:\d+(?:[,/]|$)/.test(rest) : !isPlainScheme(scheme)) return [];
  const authorities = rest.replace(/,\s*[a-z]+:\/\//gi, ",").split(/[/?#]/, 1)[0]!;
  const hosts = authorities.slice(authorities.lastIndexOf("@") + 1).split(",");
  const host = hosts.map((one) => /^(?:\[[^\]]*\]|[^:]*)/.exec(one.trim())![0]).find((one) => !LOOPBACK.test(one));
  if (host === undefined || !(hasLogin(url, authorities) || hasCredentials(config))) return [];
  if (jsonSchemaOf(definition.schema)?.["x-mqb-credentials-imply-tls"] && !selectsPlaintext(config)) return [];
  const message = `"${name}" sends a password or token to ${host} unencrypted`;
  const remedy = scheme === undefined ? "tls.required" : PLAIN[scheme];
  return warning("MQB_CONFIG_PLAIN_TRANSPORT", [...path, "url"], message, `use ${remedy}`);
}

/** Whether a list of client properties, such as Kafka's, overrides the implied TLS. */
function selectsPlaintext(config: Options): boolean {
  const isPlaintext = (pair: unknown): boolean => /^security\.protocol,.*plaintext$/i.test(String(pair));
  return Object.values(config).some((value) => Array.isArray(value) && value.some(isPlaintext));
}

/** NATS takes a token in place of the user. */
function hasLogin(url: string, authorities: string): boolean {
  const parameters = new URLSearchParams(url.split("?")[1]);
  const hasUserInfo = url.startsWith("nats:") ? authorities.includes("@") : /:[^@,]+@/.test(authorities);
  return hasUserInfo || [...parameters.keys()].some(isSecretName) || findTokens(url).length > 0;
}

/** In a map of headers, only those with a secret name count. */
function hasCredentials(options: Options, depth = 0): boolean {
  return Object.entries(options).some(([key, value]) => {
    if (LOCAL.includes(key) || key.endsWith("_url")) return false;
    if (isMap(value)) return depth < MAX_DEPTH && !ArrayBuffer.isView(value) && hasCredentials(value, depth + 1);
    return isSecretName(key) && (typeof value === "string" || Array.isArray(value)) && value.length > 0;
  });
}
