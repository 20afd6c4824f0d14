import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { isLoopback } from "@mqb/net";
import { type Component, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";
import { credentialsOf } from "./secrets.ts";

const HTTP = ["http", "ws"];
const FILES = ["ca_file", "cert_file", "key_file"];

/** Reports a `tls` block that is inconsistent, contradicts the URL, or is not enabled. */
export function tls({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) => {
    const block = settingOf(endpoint, "tls");
    return isMap(block)
      ? [...contradiction(endpoint, block), ...keyWithoutCertificate(endpoint, block), ...notEnabled(endpoint, block)]
      : [];
  });
}

type Block = Readonly<Record<string, unknown>>;

/** If TLS has its own URL scheme, the block cannot enable it. */
function contradiction({ name, path, config }: EndpointComponent, block: Block): Problem[] {
  const scheme = schemeOf(config);
  if (block["required"] !== true || scheme === undefined || !HTTP.includes(scheme)) return [];
  const message = `"url" of "${name}" begins with ${scheme}://, but tls.required is true`;
  return [problem("error", "MQB_LINT_TLS", [...path, "tls", "required"], message, `write ${scheme}s:// in the URL`)];
}

function keyWithoutCertificate({ name, path }: EndpointComponent, block: Block): Problem[] {
  if (typeof block["key_file"] !== "string" || typeof block["cert_file"] === "string") return [];
  const message = `tls.key_file of "${name}" requires tls.cert_file`;
  return [
    problem("error", "MQB_LINT_TLS", [...path, "tls", "key_file"], message, "set it to the certificate for this key"),
  ];
}

function notEnabled({ name, path, config }: EndpointComponent, block: Block): Problem[] {
  const written = FILES.find((field) => typeof block[field] === "string");
  const scheme = schemeOf(config);
  const isOff = block["required"] !== true && (scheme === undefined || isPlainScheme(scheme));
  if (written === undefined || !isOff) return [];
  const message = `tls.${written} of "${name}" has no effect: TLS is not enabled`;
  return [problem("warning", "MQB_LINT_TLS", [...path, "tls", written], message, "set tls.required: true")];
}

/** Warns if certificate verification is disabled. */
export function certificates({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((endpoint) => {
    const tls = settingOf(endpoint, "tls");
    if (!isMap(tls) || tls["accept_invalid_certs"] !== true) return [];
    const path = [...endpoint.path, "tls", "accept_invalid_certs"];
    const message = `tls.accept_invalid_certs of "${endpoint.name}": the server's identity is not verified`;
    return [problem("warning", "MQB_LINT_CERTIFICATES", path, message, "name the server's CA in tls.ca_file instead")];
  });
}

/** Unencrypted URL schemes, and how to enable TLS for each. */
const PLAIN: Readonly<Record<string, string>> = {
  amqp: "amqps:// or tls.required",
  mqtt: "mqtts:// or tls.required",
  nats: "tls:// or tls.required",
  redis: "rediss:// or tls.required",
  valkey: "valkeys:// or tls.required",
  http: "https://",
  meilisearch: "meilisearch+https://",
  elasticsearch: "elasticsearch+https://",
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
const LOCAL = ["tls", "encryption", "nkey_seed"];

/** Warns if a password or token is sent unencrypted. */
export function plainTransport({ components }: LintContext): Problem[] {
  return components.flatMap((component) => {
    const url = plainUrl(component);
    if (!url) return [];
    const sent = credentialsOf(component).find(({ path }) => !LOCAL.includes(String(path[0])));
    if (!sent) return [];
    const message = `"${component.name}" sends a password or token to ${url.host} unencrypted`;
    const path = [...component.path, "url"];
    return [problem("warning", "MQB_LINT_PLAIN_TRANSPORT", path, message, `use ${PLAIN[url.scheme]}`)];
  });
}

/** The scheme of the URL of a configuration, without the colon. */
function schemeOf(config: unknown): string | undefined {
  const url = isMap(config) ? config["url"] : undefined;
  return typeof url === "string" ? /^([a-z][a-z0-9+.-]*):\/\//i.exec(url)?.[1]?.toLowerCase() : undefined;
}

/** Whether a scheme is unencrypted by default. */
function isPlainScheme(scheme: string): boolean {
  return Object.hasOwn(PLAIN, scheme);
}

/** The scheme and host of an unencrypted, non-local URL. */
function plainUrl(component: Component): { readonly scheme: string; readonly host: string } | undefined {
  const block = settingOf(component, "tls");
  const scheme = schemeOf(component.config);
  if (scheme === undefined || !isPlainScheme(scheme) || (isMap(block) && block["required"] === true)) return undefined;
  const url = String(settingOf(component, "url"));
  if (ENCRYPTED.test(url)) return undefined;
  const authority = /^[^:]*:\/\/([^/?#]*)/.exec(url)![1]!;
  const host = /^(\[[^\]]*\]|[^:]*)/.exec(authority.slice(authority.lastIndexOf("@") + 1))![0];
  return isLoopback(host) || host === "" ? undefined : { scheme, host };
}
