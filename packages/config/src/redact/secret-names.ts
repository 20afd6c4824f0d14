import { nearest } from "@mqb/core";

/** Matches secret words anywhere in a name, specific kinds of keys, and free-form maps. */
const SECRET_NAME = new RegExp(
  [
    "password|passwd|passphrase|token|secret|credential|authorization|cookie|signature|apikey",
    "(?:^|_)(?:sig|pwd|auth|seed|(?:access|api|secret|private|shared|account|encryption|decrypt)_?keys?)$",
    "(?:^|_)(?:headers|basic_auth|first_message)$",
  ].join("|"),
);

/** Whether a field or parameter name denotes a secret. Names such as `partition_key` do not. */
export function isSecretName(name: string): boolean {
  const words = name
    .replace(/([a-z0-9])([A-Z])/g, "$1_$2")
    .replaceAll("-", "_")
    .toLowerCase();
  return SECRET_NAME.test(words);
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

/** Like `isSecretName`, but also matches misspellings. Used for fields that no schema describes. */
export function mayBeSecretName(name: string): boolean {
  return isSecretName(name) || nearest(name, COMMON_SECRET_NAMES) !== undefined;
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
