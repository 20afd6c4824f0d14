import { isSecretName, maskTokens } from "../util/secrets.ts";

/** The user name can be a token too. It is kept only if the host has already masked the password. */
const URL_LOGIN = /(?<=:\/\/)(?![^\s/:@]*:\*{3}@[^\s/@]*(?:[\s/]|$))[^\s/]+@/g;
const AUTHORIZATION = /\b(Bearer|Basic) (?!(?:authentication|authorization|credentials)\b)[\w.~+/=-]{8,}/g;
/** The start of `name=value` or `"name":"value"`, but not of a sentence such as `column "token": too long`. */
const ASSIGNMENT = /(?<![\w-])([\w-]+)(?:=|":(?! )|": (?=["'\d[{]))/g;
const VALUE = /^(?:"[^"\\]*(?:\\.[^"\\]*)*"|'[^']*'|[^\s&]*)/;
/** A mask, or a value that the hint of an error suggests. */
const NOT_SECRET = /^["']?(?:\*{3}|\$\{\w+\}|true|false)?["').,;:]*$/;

/**
 * Masks the usual forms of credentials in the text of an error: logins in URLs, authorization headers, assignments such as
 * `password=x`, and well-known tokens. It goes by form, because no host knows the secrets of an application's own clients.
 */
export function maskSecrets(text: string): string {
  return maskAssignments(maskTokens(text).replace(URL_LOGIN, "***@").replace(AUTHORIZATION, "$1 ***"));
}

function maskAssignments(text: string): string {
  let masked = "";
  let offset = 0;
  for (const { 0: start, 1: name = "", index } of text.matchAll(ASSIGNMENT)) {
    if (index < offset || !isSecretName(name)) continue;

    const valueAt = index + start.length;
    const value = VALUE.exec(text.slice(valueAt))?.[0] ?? "";
    masked += text.slice(offset, valueAt) + (NOT_SECRET.test(value) ? value : "***");
    offset = valueAt + value.length;
  }
  return masked + text.slice(offset);
}
