import { maskTokens, percentDecode, stripCredentials } from "@mqb/core/plugin";
import { replaceParams } from "./params.ts";
import { isFieldTemplate, isSecretName, isSecretPair } from "./secret-names.ts";
import { userInfos } from "./user-info.ts";

const MASK = "***";
/** Only in these is `key` a credential rather than an option. */
const WEB_URL = /(?<![\w+.-])(?:https?|wss?):\/\/[^\s|"]+/gi;
/** A connection string pair: `Server=x;Password=a b`. After a semicolon, the value extends to the next one. */
const PAIR = /(^|[\s"])([\w.:-]{1,64})=([^;"\s&|?]*)|;([^;=\n"]{1,64})=([^;"\n]*)/g;
/** The start of a parameter value that may be JSON or an encoded URI, which is written anew if it holds a secret. */
const NESTED_VALUE = /=(?:[{[]|[\w+.-]*[%:])/;

/** Whether redacting this text can only replace parts of it with masks, and so adds no other characters. */
export function isOnlyMasked(text: string): boolean {
  return !NESTED_VALUE.test(text);
}

/**
 * Replaces passwords, secret parameters and well-known tokens with `***` in all URIs in a string, including nested URIs. Errs toward
 * masking too much, because a password may contain an unencoded `/`, `?`, `#` or `@`.
 */
export function redactUri(text: string): string {
  return redactUnambiguous(text).replace(WEB_URL, (url) =>
    replaceParams(url, ({ name, value }) => {
      // A template is no secret, and a nested URL has already lost its own.
      const isOpaque = !/\$\{|\*{3}/.test(value);
      return isOpaque && stripCredentials("query", `${name}=${value}`) === "" ? MASK : undefined;
    }),
  );
}

/** Like {@link redactUri}, but keeps parameters such as `key` and `code`, which may also select the data to read. */
export function redactUnambiguous(text: string): string {
  const parts: string[] = [];
  let at = 0;
  for (const { start, user, end } of userInfos(text)) {
    parts.push(text.slice(at, start), user === undefined ? MASK : `${user}:${MASK}`);
    at = end;
  }
  parts.push(text.slice(at));
  return maskTokens(redactParams(parts.join("")));
}

/** The passwords and bare tokens in the user info of all URLs in a string. */
export function passwordsIn(text: string): string[] {
  return userInfos(text).map(({ password }) => password);
}

/** The secret parameters of a single URI that contain a character that would end a URL embedded in text. */
export function nonStandardParams(uri: string): string[] {
  if (!/^[a-z][\w+.-]*:[^\s"?]*\?/i.test(uri)) return [];
  return [...uri.matchAll(/[?&#]([^=&?|#\s]{1,200})=([^&|]*)/g)].flatMap(([, name = "", value = ""]) =>
    isSecretParam(percentDecode(name)) && /^(?![[{]).*?[\s"]/s.test(value) ? [value] : [],
  );
}

function redactParams(text: string): string {
  if (!text.includes("=")) return text;

  const redacted = redactPairs(text).replace(/\|encryption\?[^|]*/gi, (part) =>
    replaceParams(part, ({ name }) => (/^(?:key|decrypt_keys)$/i.test(name) ? MASK : undefined)),
  );
  return replaceParams(redacted, ({ name, value }) => {
    if (isFieldTemplate(value)) return undefined;
    if (isSecretParam(percentDecode(name))) return MASK;
    const inner = percentDecode(value);
    const safe = /^\s*[{[]/.test(inner) ? redactJson(inner, name) : redactNested(inner, value);
    return safe === inner ? undefined : safe;
  });
}

function redactPairs(text: string): string {
  return text.replace(PAIR, (written: string, mark?: string, first?: string, value = "", next?: string, rest = "") => {
    const name = (first ?? next)!;
    const own = name.slice(name.lastIndexOf(":") + 1).trim();
    if ((value === "" && rest === "") || isFieldTemplate(value) || !isSecretName(own.replaceAll(" ", "_")))
      return written;
    return first === undefined ? `;${name}=${MASK}` : `${mark}${name}=${MASK}`;
  });
}

/** A dotted name addresses a nested member: `encryption.key`, `custom_headers.x-api-key`. */
function isSecretParam(name: string): boolean {
  // Redis socket URLs carry the password as `pass`.
  return name === "pass" || name.split(".").some(isSecretName) || /\.key$/.test(name);
}

function redactNested(inner: string, value: string): string {
  // Unencoded values were already redacted with the enclosing string.
  if (inner === value || !/^[a-z][a-z0-9+._-]*:/i.test(inner)) return inner;
  const redacted = redactUri(inner);
  return redacted === inner ? inner : redacted.replace(/[%&#|?]/g, (char) => encodeURIComponent(char));
}

/** Masks members with secret names in a JSON literal. Invalid JSON is masked entirely. */
function redactJson(text: string, owner: string): string {
  try {
    let changed = false;
    const replace = (redacted: string): string => {
      changed = true;
      return redacted;
    };
    const json = JSON.stringify(JSON.parse(text), (key, member: unknown) => {
      const secret = isSecretName(key) || (owner === "encryption" && (key === "key" || key === "decrypt_keys"));
      if (secret && member !== null) return replace(MASK);
      if (isSecretPair(member)) return [member[0], replace(MASK)];
      if (typeof member !== "string") return member;
      const redacted = redactUri(member);
      return redacted === member ? member : replace(redacted);
    });
    return changed ? json : text;
  } catch {
    return MASK;
  }
}
