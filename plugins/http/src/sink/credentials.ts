import type { Target } from "@mqb/net/http-client";
import { configuredValue, displayUrl, type Metadata, type OpenContext } from "@mqb/sdk";
import { isWebhookSignature, stripCredentials } from "@mqb/sdk/unstable";
import type { HttpConfig } from "../config.ts";
import { urlOf } from "./target.ts";

/** Any other custom header may be a key, whatever it is called. */
const PUBLIC_HEADER = /^(?:content-(?:type|language)|accept(?:-[a-z]+)?|user-agent)$/i;
const TEMPLATE_TOKEN = /\$\{[^}]*\}/g;

/** Whether the output has one of the options that authenticate a request, or a user in its URL. */
export function hasLogin(config: HttpConfig, { login }: Target): boolean {
  return (login ?? config.basic_auth ?? config.oauth2 ?? config.webhook_signature ?? config.tls?.cert_file) != null;
}

/** Whether every request of the output has a credential of any kind. */
export function hasCredentials(config: HttpConfig, target: Target, { redact }: OpenContext): boolean {
  const hasSecretHeader = Object.keys(config.custom_headers ?? {}).some((name) => !PUBLIC_HEADER.test(name));
  return hasLogin(config, target) || hasSecretHeader || isSecretUrl(urlOf(config), redact);
}

/** Whether a URL has a credential in its query, or a path segment that may be one, as a webhook does. */
function isSecretUrl(template: string, redact: OpenContext["redact"]): boolean {
  const url = template.replace(TEMPLATE_TOKEN, "template");
  // The value of a secret file or variable is a credential, whatever its parameter is called.
  if (redact && redact(url) !== url) return true;
  return stripCredentials("url", url) !== url || displayUrl(new URL(url)).includes("***");
}

/** Whether a handler or a middleware, such as `cookie_jar`, has put a credential or a signature in this key. */
export function isConfiguredCredential(metadata: Metadata, key: string): boolean {
  const value = key.startsWith("mqb.") ? undefined : configuredValue(metadata, key);
  return value !== undefined && (isWebhookSignature(key) || stripCredentials(key, value) !== value);
}
