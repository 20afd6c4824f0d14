import { nearest } from "@mqb/core";
import { isSecretName } from "@mqb/core/plugin";

export { isSecretName };

/** Words that mark a secret only in the name of a variable, such as `STRIPE_KEY` or `SLACK_WEBHOOK`. */
const SECRET_VARIABLE = /(?:^|_)(?:key|pass|pw|pat|webhook|hook)(?:_|$)/i;
/** Variables that name or describe something, such as `PARTITION_KEY`, `TOKEN_FILE` or `WEBHOOK_PORT`. */
const PUBLIC_VARIABLE =
  /(?:partition|routing|primary|sort|dedup|message|cursor|id)_key$|_(?:file|dir|port|host|addr|topic|table|queue|column|field|name|prefix|ttl|ms|seconds)$|^(?:old)?pwd$/i;

/** Whether the value of an environment variable is secret wherever it is used. */
export function isSecretVariable(name: string): boolean {
  return (isSecretName(name) || SECRET_VARIABLE.test(name)) && !PUBLIC_VARIABLE.test(name);
}

/**
 * Whether an option's value is secret. The address of an OAuth2 token endpoint is not, unless it has a login or a query. It often
 * starts with the same variable as the URL of the API, which would otherwise be masked everywhere.
 */
export function isSecretOption(name: string, value: unknown): boolean {
  const isTokenEndpoint = TOKEN_URL.test(name) && typeof value === "string" && PLAIN_URL.test(value);
  return isSecretName(name) && !isTokenEndpoint;
}

const TOKEN_URL = /(?:^|\.)token[._](?:endpoint\.)?url$/;
const PLAIN_URL = /^https?:\/\/[^@?#]*$/i;

/** Whether a value only names a part of the message, such as `${payload:id}`. It is no secret, whatever its option is called. */
export function isFieldTemplate(value: string): boolean {
  return /^(?:\$\{(?:payload|metadata|message|header):[\w.-]+\}[-_:/'`),;.]{0,3})+$/.test(value);
}

const COMMON_SECRET_NAMES = [
  "password",
  "passphrase",
  "cert_password",
  "token",
  "bearer_token",
  "session_token",
  "secret",
  "secret_key",
  "access_key",
  "api_key",
  "private_key",
  "key",
  "keys",
  "decrypt_keys",
  "username",
  "credentials",
  "authorization",
  "cookie",
];

/** Secret options of our plugins that only their schema marks, which is unknown while the plugin is not installed. */
const UNUSUAL_SECRET_NAMES = ["broker_id"];

/** Like `isSecretName`, but also matches misspellings. Used for fields that no schema describes. */
export function mayBeSecretName(name: string): boolean {
  return isSecretName(name) || UNUSUAL_SECRET_NAMES.includes(name) || nearest(name, COMMON_SECRET_NAMES) !== undefined;
}

/** Whether a value is a `[name, value]` setting whose value is a secret, such as `[sasl.password, …]`. */
export function isSecretPair(value: unknown): value is readonly [name: string, secret: unknown] {
  if (!Array.isArray(value) || value.length !== 2) return false;
  const [name] = value as unknown[];
  // Only dotted names: `[tokens, orders]` is more likely a list of topics or columns.
  if (typeof name !== "string" || !/^\w+(?:\.\w+)+$/.test(name)) return false;
  return /\.(?:password|passphrase|secret|token|key\.pem|keystore\.key|user\.info|(?:jaas|oauthbearer)\.config)$/i.test(
    name,
  );
}

/**
 * The string to mask for a secret value. Undefined for other types, and for numbers that only describe a secret, such
 * as `max_cookies` or `token_ttl_seconds`.
 */
export function secretText(value: unknown, name = ""): string | undefined {
  if (typeof value === "string") return value;
  if (typeof value !== "number" && typeof value !== "bigint") return undefined;
  return MEASURE.test(name.replace(/([a-z0-9])([A-Z])/g, "$1_$2").toLowerCase()) ? undefined : String(value);
}

const MEASURE =
  /^(?:max|min|num)_|[_-](?:ms|millis|secs?|seconds|minutes|hours|days|bytes|size|length|limit|count|ttl|timeout)$/;
