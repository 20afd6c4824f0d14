import { isMqbError, MqbError, percentDecode } from "@mqb/core/plugin";
import { isFieldTemplate, isSecretName, isSecretPair, secretText } from "../redact/secret-names.ts";
import { nonStandardParams, redactUri } from "../redact/uri.ts";
import { nonStandardPasswords, userPasswords } from "../redact/user-info.ts";
import { parseLiteral } from "./literal.ts";

const MASK = "***";
/** Shorter password fragments would match ordinary words. */
const MIN_FRAGMENT_LENGTH = 3;
/** The `key` of a table or topic. An encryption key is longer. */
const FIELD_NAMES = /^[a-z_.,]{1,24}$/i;
/** Each level of nesting is encoded once more. */
const MAX_LEVELS = 6;

/**
 * Runs `read` and masks fragments of the URI's secrets in any error. For example, a password that contains `&` is
 * parsed as two parameters.
 */
export function withoutSecretsOf<T>(uri: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw isMqbError(error) ? maskError(secretFragments(uri), error) : error;
  }
}

/** Masks the secrets in a URI, including passwords that contain `|` or a space. */
export function maskUri(uri: string): string {
  const parts: string[] = [];
  let at = 0;
  for (const { from, to } of nonStandardPasswords(uri)) {
    parts.push(uri.slice(at, from), MASK);
    at = to;
  }
  let current = parts.join("") + uri.slice(at);
  for (const value of nonStandardParams(current)) current = current.replace(`=${value}`, `=${MASK}`);
  // Credentials without a scheme.
  return redactUri(current.replace(/^(\/\/[^:@/?#]*|[a-z]):(?!\/\/)[^@]*@/i, `$1:${MASK}@`));
}

function maskError(fragments: readonly string[], error: MqbError): MqbError {
  const hide = (text: string): string =>
    fragments.reduce((masked, fragment) => masked.replaceAll(fragment, MASK), text);
  const message = hide(error.message);
  const hint = error.hint === undefined ? undefined : hide(error.hint);
  const cause = isMqbError(error.cause) ? maskError(fragments, error.cause) : error.cause;
  if (message === error.message && hint === error.hint && cause === error.cause) return error;
  return new MqbError(error.code, error.kind, message, { ...(hint === undefined ? {} : { hint }), cause });
}

/** The fragments to mask, longest first. */
function secretFragments(uri: string): string[] {
  const found = new Set<string>();
  let text = uri;
  for (let level = 0; level < MAX_LEVELS; level++) {
    const current = text;
    const passwords = userPasswords(current).map(({ from, to }) => current.slice(from, to));
    for (const secret of [...passwords, ...secretParams(text)]) {
      for (const fragment of [secret, ...secret.split(/[?&|=#/@:;,\s]+/)]) {
        if (fragment.length < MIN_FRAGMENT_LENGTH) continue;
        found.add(fragment);
        found.add(percentDecode(fragment));
        found.add(fragment.toLowerCase());
        found.add(fragment.replaceAll("-", "_"));
      }
    }
    const inner = percentDecode(text);
    if (inner === text) break;
    text = inner;
  }
  return [...found].sort((a, b) => b.length - a.length);
}

/** The values of parameters and JSON members with secret names. */
function secretParams(text: string): string[] {
  return [...text.matchAll(/[?&|#]([^=&?|#\s]{1,200})=([^&|]*)/g)].flatMap(([, name, value]) => {
    if (isFieldTemplate(value!) || (name === "key" && FIELD_NAMES.test(value!) && !/crypt/i.test(text))) return [];
    if (isSecretName(percentDecode(name!).split(".").at(-1)!) || /(?:^|\.)(?:key|decrypt_keys)$/.test(name!)) {
      return [value!, ...secretStrings(parseLiteral(value!), true)];
    }
    return secretStrings(parseLiteral(percentDecode(value!)) ?? parseLiteral(value!), false);
  });
}

function secretStrings(value: unknown, isSecret: boolean): string[] {
  const text = secretText(value);
  if (text !== undefined) return isSecret ? [text] : [];
  if (typeof value !== "object" || value === null) return [];
  if (!isSecret && isSecretPair(value)) return secretStrings(value[1], true);
  return Object.entries(value).flatMap(([name, member]) =>
    secretStrings(member, isSecret || isSecretName(name) || name === "key"),
  );
}
