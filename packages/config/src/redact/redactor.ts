import { isMap } from "@mqb/core/plugin";
import { unmarkText } from "../document/verbatim.ts";
import { decode } from "../uri/encoding.ts";
import { base64Forms, escapedMasker, MIN_BASE64_SECRET_LENGTH, maskBase64 } from "./forms.ts";
import { isFieldTemplate, isSecretName, isSecretOption, isSecretPair, secretText } from "./secret-names.ts";
import { nonStandardParams, redactUri } from "./uri.ts";
import { nonStandardPasswords, userInfos } from "./user-info.ts";

/** Masks secrets in output. Create one per process and apply it immediately before writing. */
export interface Redactor {
  /** Registers a secret. Values shorter than four characters are ignored. */
  add(secret: string): void;
  /** Registers the secrets in a configuration: members with secret names and URL passwords, at any depth. */
  learn(value: unknown): void;
  /** Registers secrets lazily: the function is called when text is first redacted. */
  addLater(secrets: () => readonly string[]): void;
  text(text: string): string;
  /**
   * Redacts every string and key of a JSON value separately, which preserves its structure. A secret number becomes a
   * string.
   */
  json<T>(value: T): T;
}

type Masker = (text: string) => string;

const MIN_SECRET_LENGTH = 4;
/** A string in place of this map is probably the key itself. */
const KEY_MAP = "encryption";
/** These options hold ordinary words, such as `stripe` or `sha256`. */
const SIGNATURE_FORMAT = /^webhook_signature\.(?:scheme|header|algorithm|encoding|tolerance_ms)$/;

/** @param maskOwn Masks the secrets that only the caller knows. It runs first. */
export function createRedactor(maskOwn?: (text: string) => string): Redactor {
  const secrets = new Map<string, Masker>();
  let deferred: (() => readonly string[])[] = [];
  let ordered: readonly Masker[] | undefined = [];
  const add = (secret: string): void => {
    // A reference to a secret is not a secret, and diagnostics have to quote it.
    if (/^\$\{env:\w+\}$/.test(secret) || isFieldTemplate(secret)) return;
    for (const form of formsOf(secret)) {
      if (form.length < MIN_SECRET_LENGTH || secrets.has(form)) continue;
      secrets.set(form, maskerOf(form));
      ordered = undefined;
    }
  };
  const resolveDeferred = (): void => {
    const pending = deferred;
    deferred = [];
    for (const secret of pending.flatMap((item) => item())) add(secret);
  };
  const text = (text: string): string => {
    resolveDeferred();
    // Longest first, because one secret may contain another.
    ordered ??= [...secrets].sort(([a], [b]) => b.length - a.length).map(([, masker]) => masker);
    let redacted = maskOwn?.(text) ?? text;
    for (const mask of ordered) redacted = mask(redacted);
    return redactUri(redacted);
  };
  const json = (value: unknown): unknown => {
    if (typeof value === "string") return text(value);
    if (typeof value === "number" || typeof value === "bigint") {
      resolveDeferred();
      return secrets.has(String(value)) ? "***" : value;
    }
    if (Array.isArray(value)) return value.map(json);
    if (typeof value !== "object" || value === null) return value;
    const redacted: [string, unknown][] = [];
    const names = new Set<string>();
    for (const [key, member] of Object.entries(value)) {
      let name = text(key);
      // Keep masked keys distinct.
      while (names.has(name)) name += "*";
      names.add(name);
      redacted.push([name, json(member)]);
    }
    return Object.fromEntries(redacted);
  };
  return {
    add,
    // Deferred, because the process may never print anything.
    learn: (value) => void deferred.push(() => secretsIn(value, "")),
    addLater: (secrets) => void deferred.push(secrets),
    text,
    json: <T>(value: T) => json(value) as T,
  };
}

/** The secrets in a value whose member name is `name`. */
function secretsIn(value: unknown, name: string): string[] {
  if (value === null) return [];
  if (typeof value === "object") {
    const paired = isSecretPair(value) ? secretsIn(value[1], "secret") : [];
    const inherited = isSecretName(name) ? name : undefined;
    const members = Object.entries(value).filter(([key]) => !SIGNATURE_FORMAT.test(`${name}.${key}`));
    return [
      ...paired,
      ...loginsIn(value, name),
      ...members.flatMap(([key, member]) => secretsIn(member, inherited ?? key)),
    ];
  }
  const secret = isSecretOption(name, value) || name === KEY_MAP ? secretText(value, name) : undefined;
  const inUrls = typeof value === "string" && /:\/\/|\?/.test(value) ? secretsInUrls(value) : [];
  return secret === undefined ? inUrls : [secret, ...inUrls];
}

/** `user:password`, as Basic authentication encodes it. The Base64 form of a short password alone is not recognized. */
function loginsIn(value: object, name: string): string[] {
  if (!isMap(value) && name !== "basic_auth") return [];
  const [user, password] = isMap(value) ? [value["username"], value["password"]] : Object.values(value);
  return typeof user === "string" && typeof password === "string" ? shortLogin(user, password) : [];
}

function shortLogin(user: string, password: string): string[] {
  if (password === "" || (password.length >= MIN_BASE64_SECRET_LENGTH && !COMMON_WORDS.has(password.toLowerCase())))
    return [];
  return [Buffer.from(`${user}:${password}`).toString("base64")];
}

function secretsInUrls(text: string): string[] {
  const secrets: string[] = [];
  for (const { user, password } of userInfos(text)) {
    secrets.push(password, ...shortLogin(decode(user ?? ""), decode(password)));
    // A URL parser splits such a password into a port, a host and a path, and errors quote these separately.
    const [head, ...tail] = password.split(/[/?#]/);
    if (tail.length > 0)
      for (const part of [`${user}:${head}`, ...password.split(/[/?#@]/), `${tail.at(-1)}@`]) secrets.push(part);
    // A short password alone would match ordinary words.
    if (password.length < MIN_SECRET_LENGTH) secrets.push(`:${password}@`);
  }
  for (const { from, to } of nonStandardPasswords(text)) secrets.push(text.slice(from, to));
  return [...secrets, ...nonStandardParams(text)];
}

/** A secret as it is written, decoded as a part of a URL, and escaped for a template. */
function formsOf(secret: string): string[] {
  const written = unmarkText(secret);
  return [written, decode(written)].flatMap((text) => [text, text.replaceAll("${", () => "$${")]);
}

function maskerOf(secret: string): Masker {
  const mask: Masker = /[^a-z\d]/i.test(secret) ? escapedMasker(secret) : (text) => maskSecret(text, secret);
  const encoded = COMMON_WORDS.has(secret.toLowerCase()) ? [] : base64Forms(secret);

  return (text) => {
    let masked = mask(text);
    for (const form of encoded) masked = maskBase64(masked, form);
    return masked;
  };
}

const MASK = "***";
const SHORT_WORD = /^[a-z]{1,11}$/i;

/** Default and placeholder passwords that are also words in diagnostics. */
const COMMON_WORDS = new Set(
  `pass password passwd secret token user username login admin root guest test testing demo example default local
  localhost private public postgres postgresql mysql mariadb mongo mongodb redis kafka nats rabbit rabbitmq mqtt
  clickhouse elastic oracle database bridge`.split(/\s+/),
);

/**
 * Replaces a secret in a text. Masking a weak password inside fixed message text would damage the message and reveal
 * the password, so a short word is not masked inside a longer word, and a common word is not masked in a sentence.
 */
function maskSecret(text: string, secret: string): string {
  if (!text.includes(secret)) return text;
  if (!SHORT_WORD.test(secret)) return text.replaceAll(secret, MASK);
  const isCommon = COMMON_WORDS.has(secret.toLowerCase());
  return text.replaceAll(secret, (_, at: number) => {
    const before = text.slice(Math.max(0, at - 8), at);
    const after = text.slice(at + secret.length, at + secret.length + 8);
    return isPartOfWord(before, after) || (isCommon && isFixedText(before, after)) ? secret : MASK;
  });
}

function isPartOfWord(before: string, after: string): boolean {
  // The last letter of an escape sequence (\n, %2F, a terminal color) does not belong to the word.
  const followsEscape = /(?:\\[a-z]|\\u[\da-f]{4}|%[\da-f]{2}|\[[\d;]*m)$/i.test(before);
  return (/[a-z]$/i.test(before) && !followsEscape) || /^[a-z]/i.test(after);
}

/** Whether a word is used as prose, a scheme, a field name or part of an identifier, rather than as a value. */
function isFixedText(before: string, after: string): boolean {
  if (/(?:=|[^\s/]:)$/.test(before)) return false;
  return /(?:[a-z] |\w[_./-]|[/@])$/i.test(before) || /^(?: [a-z]|[_.-]\w|"? ?[:=]|" of )/i.test(after);
}
