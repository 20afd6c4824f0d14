import type { Diagnostic } from "../errors/diagnostic.ts";
import { type ConfigSchema, jsonSchemaOf } from "../contract/schema.ts";
import { findTokens, isSecretName } from "../util/secrets.ts";
import type { Path } from "../util/path.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "./resolve.ts";
import { isMap } from "../util/value-type.ts";

type Component = Pick<ResolvedMiddleware, "name" | "config" | "path"> & {
  readonly definition: Pick<ResolvedMiddleware["definition"], "schema">;
};
type Options = Readonly<Record<string, unknown>>;

/** The `x-mqb-plaintext` annotation, in which a component describes its protocol. See `JsonSchema`. */
interface PlaintextRules {
  readonly schemes?: Readonly<Record<string, string>>;
  readonly tokenSchemes?: readonly string[];
  readonly localSecrets?: readonly string[];
  readonly selectedBy?: string;
}

/** The URL parameters with which clients commonly require TLS. */
const ENCRYPTED =
  /[?&](?:sslmode=(?:require|verify-ca|verify-full)|ssl-mode=(?:required|verify_ca|verify_identity)|(?:tls|ssl)=true)(?:&|$)/i;
/** The shared option blocks whose secrets are never sent to the server. */
const LOCAL = ["tls", "encryption"];
/** Limits the search for credentials, because a configuration that is built in code can be cyclic. */
const MAX_DEPTH = 4;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[(?:[0:]+:0*1|::ffff:127(?:\.\d+){3})\]|)$/i;

/** Whether a component declares a URL scheme, without the colon, as unencrypted unless an option enables TLS. */
function isPlainScheme(schema: ConfigSchema, scheme: string): boolean {
  return Object.hasOwn(plaintextRules(schema).schemes ?? {}, scheme);
}

function plaintextRules(schema: ConfigSchema): PlaintextRules {
  return (jsonSchemaOf(schema)?.["x-mqb-plaintext"] ?? {}) as PlaintextRules;
}

/**
 * Finds the unsafe settings of an endpoint, its middlewares and its nested endpoints. The bridge logs them when a route
 * is created, and `check` reports them. Paths are relative to the route.
 */
export function endpointWarnings(endpoint: ResolvedEndpoint, concurrency = 1): Diagnostic[] {
  const { scheme: name, config, configPath: path, definition, middlewares, children } = endpoint;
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

/** Warns if a component sends credentials to another machine without TLS. */
function plainTransport({ name, path, config, definition: { schema } }: Component): Diagnostic[] {
  if (!isMap(config) || typeof config["url"] !== "string") return [];
  const { url, tls } = config;
  if ((isMap(tls) && (tls["required"] ?? tls["ca_file"] ?? tls["cert_file"])) || ENCRYPTED.test(url)) return [];

  const [, written, rest = ""] = /^(?:([a-z][a-z0-9+._-]*):\/\/)?(.*)$/is.exec(url)!;
  const scheme = written?.toLowerCase();
  const authorities = rest.replace(/,\s*[a-z]+:\/\//gi, ",").split(/[/?#]/, 1)[0]!;
  const host = remoteHost(authorities);
  if (host === undefined) return [];

  // Without a scheme, only the `tls` block enables TLS.
  const isPlain = scheme === undefined ? /^[^/]*:\d+(?:[,/]|$)/.test(rest) : isPlainScheme(schema, scheme);
  if (!isPlain) return [];

  const rules = plaintextRules(schema);
  const localSecrets = [...LOCAL, ...(rules.localSecrets ?? [])];
  if (!hasLogin(url, authorities, rules) && !hasCredentials(config, localSecrets)) return [];
  if (jsonSchemaOf(schema)?.["x-mqb-credentials-imply-tls"] && !selectsPlaintext(config, rules)) return [];

  const message = `"${name}" sends a password or token to ${host} unencrypted`;
  const remedy = scheme === undefined ? "tls.required" : rules.schemes?.[scheme];
  return warning("MQB_CONFIG_PLAIN_TRANSPORT", [...path, "url"], message, `use ${remedy}`);
}

/** Returns the first host of a comma-separated list that is not this machine. */
function remoteHost(authorities: string): string | undefined {
  const addresses = authorities.slice(authorities.lastIndexOf("@") + 1).split(",");
  const hosts = addresses.map((address) => /^(?:\[[^\]]*\]|[^:]*)/.exec(address.trim())![0]);
  return hosts.find((host) => !LOOPBACK.test(host));
}

/** Whether an entry in a list of client properties turns off the TLS that credentials imply. */
function selectsPlaintext(config: Options, { selectedBy }: PlaintextRules): boolean {
  if (selectedBy === undefined) return false;

  const pattern = new RegExp(selectedBy, "i");
  return Object.values(config).some(
    (value) => Array.isArray(value) && value.some((pair) => pattern.test(String(pair))),
  );
}

/** Whether the URL itself holds a password or token. */
function hasLogin(url: string, authorities: string, { tokenSchemes = [] }: PlaintextRules): boolean {
  const parameters = new URLSearchParams(url.split("?")[1]);
  const userIsToken = tokenSchemes.some((scheme) => url.startsWith(`${scheme}:`));
  const hasUserInfo = userIsToken ? authorities.includes("@") : /:[^@,]+@/.test(authorities);
  return hasUserInfo || [...parameters.keys()].some(isSecretName) || findTokens(url).length > 0;
}

/** Whether an option holds a secret that is sent to the server. In a map of headers, only those with a secret name count. */
function hasCredentials(options: Options, localSecrets: readonly string[], depth = 0): boolean {
  return Object.entries(options).some(([key, value]) => {
    if (localSecrets.includes(key) || key.endsWith("_url")) return false;
    if (isMap(value))
      return depth < MAX_DEPTH && !ArrayBuffer.isView(value) && hasCredentials(value, localSecrets, depth + 1);
    return isSecretName(key) && (typeof value === "string" || Array.isArray(value)) && value.length > 0;
  });
}
