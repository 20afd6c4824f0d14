import { isPlainScheme, type Problem } from "@mqb/core";
import { isMap, jsonSchemaOf } from "@mqb/core/plugin";
import { type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

const HTTP = ["http", "ws"];
const FILES = ["ca_file", "cert_file", "key_file"];
const LOGINS = ["username", "oauth2", "token_provider"];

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

function notEnabled(endpoint: EndpointComponent, block: Block): Problem[] {
  const { name, path, config } = endpoint;
  const written = FILES.find((field) => typeof block[field] === "string");
  const { schema } = endpoint.endpoint.definition;
  const scheme = schemeOf(config);
  const isOff = block["required"] !== true && (scheme === undefined || isPlainScheme(schema, scheme));
  if (written === undefined || !isOff || impliesTls(endpoint)) return [];
  const message = `tls.${written} of "${name}" has no effect: TLS is not enabled`;
  return [problem("warning", "MQB_LINT_TLS", [...path, "tls", written], message, "set tls.required: true")];
}

/** Whether client properties such as Kafka's `security.protocol`, or else credentials, enable TLS. */
function impliesTls({ config, endpoint }: EndpointComponent): boolean {
  if (!isMap(config) || !jsonSchemaOf(endpoint.definition.schema)?.["x-mqb-credentials-imply-tls"]) return false;

  const properties = Object.values(config).flatMap((value: unknown) => (Array.isArray(value) ? value.map(String) : []));
  const protocol = properties.findLast((pair) => pair.startsWith("security.protocol,"));
  return protocol === undefined ? LOGINS.some((field) => config[field] != null) : /ssl$/i.test(protocol);
}

/** The scheme of the URL of a configuration, without the colon. */
function schemeOf(config: unknown): string | undefined {
  const url = isMap(config) ? config["url"] : undefined;
  return typeof url === "string" ? /^([a-z][a-z0-9+.-]*):\/\//i.exec(url)?.[1]?.toLowerCase() : undefined;
}
