import { isPlainScheme, type Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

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

/** The scheme of the URL of a configuration, without the colon. */
function schemeOf(config: unknown): string | undefined {
  const url = isMap(config) ? config["url"] : undefined;
  return typeof url === "string" ? /^([a-z][a-z0-9+.-]*):\/\//i.exec(url)?.[1]?.toLowerCase() : undefined;
}
