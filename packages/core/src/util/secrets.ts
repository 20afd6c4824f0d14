import { isWebhookSignature } from "./webhook-signatures.ts";

const MASK = "***";

/** The one list of credential names: secret words anywhere in a name, and specific kinds of keys. */
const CREDENTIAL_NAME = new RegExp(
  [
    "password|passwd|passphrase|token|secret|credential|authorization|cookie|signature|apikey|api_keys?$",
    "(?:^|_)(?:sig|pwd|auth|jwt|jwt_assertion|client_assertion|bearer|hmac|hmac_sha\\d+|oidc_data)$",
    "(?:^|_)(?:access|auth|secret|private|shared|account|subscription|functions|encryption|decrypt)_?keys?$",
    "(?:^|_)(?:app|application|admin|master|license|sas|webhook)_?key$",
  ].join("|"),
);

/** Options that hold credentials, such as free-form maps. `forward_headers` and `transport_headers` list only the names of headers. */
const SECRET_OPTION = /(?:^|(?<!^forward|^transport)_)(?:headers|first_message|seed)$/;

/** In a message, these name a position, a count or a type. In a configuration, `PAGE_TOKEN` can well be a login. */
const ORDINARY_DATA =
  /(?:^|_|\$)(?:page|paging|pagination|next|continuation|cursor|resume|sync|delta|skip|idempotency|fencing)_?token$|(?:max|input|output|total|prompt|completion|limit|remaining|reset)_tokens$|token_(?:count|type)$/;

/** In a message, these identify a login. In a configuration, they are options such as `clean_session`. */
const SESSION_NAME = /(?:^|_)session(?:_key)?$|sess(?:ion)?_?id$|(?:^|_)(?:authentication|auth_pass|saml_?response)$/;

function toWords(name: string): string {
  return name
    .replace(/([a-z0-9])([A-Z])/g, "$1_$2")
    .replaceAll("-", "_")
    .toLowerCase();
}

/** Whether the name of an option or variable denotes a secret. Names such as `partition_key` do not. */
export function isSecretName(name: string): boolean {
  const words = toWords(name);
  return CREDENTIAL_NAME.test(words) || SECRET_OPTION.test(words);
}

/** Senders choose the names, so the cache is bounded. */
const classifiedNames = new Map<string, boolean>();
const MAX_CLASSIFIED_NAMES = 1024;
const MAX_CLASSIFIED_LENGTH = 128;

/** Whether a header or metadata key holds a credential. `Idempotency-Key`, `page_token` and `Stripe-Signature` do not. */
export function isCredentialName(name: string): boolean {
  const known = classifiedNames.get(name);
  if (known !== undefined) return known;

  // Forms nest their fields, as in `user[api_key]`.
  const words = toWords(name).replaceAll("]", "").replace(/[.[]/g, "_").replace(ORDINARY_DATA, "");
  const isCredential = (CREDENTIAL_NAME.test(words) || SESSION_NAME.test(words)) && !isWebhookSignature(name);
  if (classifiedNames.size >= MAX_CLASSIFIED_NAMES) classifiedNames.clear();
  if (name.length <= MAX_CLASSIFIED_LENGTH) classifiedNames.set(name, isCredential);
  return isCredential;
}

const URL_TAIL = String.raw`[^\s"'<>\\?#&|]+`;
/** The text that precedes the secret of a webhook URL. */
const WEBHOOKS = [
  String.raw`hooks\.slack(?:-gov)?\.com/(?:services|workflows|triggers|commands|actions)/`,
  String.raw`discord(?:app)?\.com/api/(?:v\d{1,2}/)?webhooks/\d{1,24}/`,
  String.raw`api\.telegram\.org/(?:file/)?bot`,
  String.raw`(?:webhook|outlook)\.office(?:365)?\.com/webhook(?:b2)?/`,
  String.raw`hooks\.zapier\.com/hooks/catch/`,
  String.raw`maker\.ifttt\.com/trigger/[\w-]{1,64}/(?:json/)?with/key/`,
  String.raw`chat\.googleapis\.com/v1/spaces/[\w-]{1,64}/messages\?key=`,
].map((prefix) => prefix.replaceAll("/", "(?:/|%2[Ff])"));
/** The tokens of Slack, GitHub, GitLab, Stripe, OpenAI and Google, and JSON Web Tokens. */
const TOKENS = [
  String.raw`x(?:ox[a-z]|app)-\d[\w-]{10,}`,
  String.raw`(?:gh[pousr]|github_pat)_\w{30,}`,
  String.raw`glpat-[\w.-]{20,}`,
  String.raw`(?:[sr]k_(?:live|test)|whsec)_\w{16,}`,
  String.raw`sk-(?:proj|ant|svcacct)-[\w-]{20,}`,
  String.raw`AIza[\w-]{35}`,
  String.raw`eyJ[\w-]{8,}\.eyJ[\w-]{8,}\.[\w-]{8,}`,
];
const TELEGRAM_TOKEN = String.raw`/bot(\d{6,12}(?::|%3[Aa])[\w-]{30,})`;
/** The secret is the last participating group, and ends the match. A variable reference is not a secret. */
const KNOWN_SECRET = new RegExp(
  String.raw`(?:${WEBHOOKS.join("|")})(?!\$)(${URL_TAIL})|${TELEGRAM_TOKEN}|(?<![\w-])(${TOKENS.join("|")})`,
  "g",
);

/** Returns the offsets of well-known tokens, and of the secret part of well-known webhook URLs. */
export function findTokens(text: string): { readonly from: number; readonly to: number }[] {
  // `matchAll` copies its pattern, which takes longer than searching a short text.
  if (!hasToken(text)) return [];

  return Array.from(text.matchAll(KNOWN_SECRET), ({ 0: match, 1: webhook, 2: telegram, 3: token, index }) => {
    const to = index + match.length;
    // Punctuation after a URL belongs to the sentence.
    const trailing = /[).,;:]{1,4}$/.exec(webhook ?? "")?.[0].length ?? 0;
    return { from: to - (webhook ?? telegram ?? token)!.length, to: to - trailing };
  }).filter(({ from, to }) => from < to);
}

/** Replaces the secrets that {@link findTokens} recognizes with `***`. */
export function maskTokens(text: string): string {
  let masked = "";
  let at = 0;
  for (const { from, to } of findTokens(text)) {
    masked += text.slice(at, from) + MASK;
    at = to;
  }
  return masked + text.slice(at);
}

const PASSWORD_IN_URL = /(\/\/[^\s/:@]*):[^\s/]*@/g;
const BEARER_VALUE = /^bearer [\w.~+/=-]+$/i;
/** Google's API keys and the codes of OAuth and Azure Functions use these names, but so does data such as `?code=DE`. */
const AMBIGUOUS_PARAMETER = /^(?:key|code|pass)$/i;
const MIN_AMBIGUOUS_LENGTH = 8;
/** A word and a number, as in `?key=order-1234`, name a record. Without it, a proxied request would mean something else. */
const RECORD_ID = /^(?:key|code)=[a-z]{1,16}[-_:/.]\d{1,12}$/i;
/** No known token or webhook URL is shorter. */
const MIN_TOKEN_LENGTH = 16;
/** How many levels of URLs within parameters are inspected, as in `?next=%2Fa%3Ftoken%3D…`. */
const MAX_URL_DEPTH = 3;

/**
 * Returns a metadata value without its credentials, or `undefined` if all of it is one. A URL or query loses only its
 * password and its secret parameters. Listeners, dead letters and the tap all use this definition.
 * @example
 * stripCredentials("x-gitlab-token", "abc"); // undefined
 * stripCredentials("referer", "https://example.com/?token=abc&page=2"); // "https://example.com/?page=2"
 */
export function stripCredentials(key: string, value: string): string | undefined {
  if (isCredentialName(key) || BEARER_VALUE.test(value)) return undefined;

  const stripped = key.endsWith("query") ? stripParameters(value, 0) : stripUrl(value, 0);
  return hasToken(stripped) ? undefined : stripped;
}

function hasToken(text: string): boolean {
  return text.length >= MIN_TOKEN_LENGTH && text.search(KNOWN_SECRET) >= 0;
}

function stripUrl(text: string, depth: number): string {
  const url = text.includes("@") ? text.replace(PASSWORD_IN_URL, "$1@") : text;
  if (!url.includes("=")) return url;

  // OAuth also puts tokens in the fragment.
  return url.replace(/\?[^#]*|#.*/gs, (part) => part.charAt(0) + stripParameters(part.slice(1), depth));
}

function stripParameters(query: string, depth: number): string {
  if (!query.includes("=")) return query;

  const kept = query.split("&").filter((parameter) => !isCredentialParameter(parameter, depth));
  return kept.join("&");
}

function isCredentialParameter(parameter: string, depth: number): boolean {
  const [[name, value] = ["", ""]] = new URLSearchParams(parameter);
  if (value === "") return false;
  // A signature in a URL signs that URL, so it grants access like a token.
  if (isCredentialName(name) || isWebhookSignature(name) || hasToken(value)) return true;
  if (AMBIGUOUS_PARAMETER.test(name))
    return value.length >= MIN_AMBIGUOUS_LENGTH && !RECORD_ID.test(`${name}=${value}`);
  return depth < MAX_URL_DEPTH && stripUrl(value, depth + 1) !== value;
}

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/**
 * Returns a URL for errors and status: without its login and query, and with `***` for every path segment that could be
 * a token, because webhooks carry their secret there. A placeholder such as `${payload:id}` is shown as it was written.
 * @example
 * displayUrl(new URL("https://u:p@example.com/hooks/x7Kq9mZp2Lw8Rt4v?a=1")); // "https://example.com/hooks/***"
 */
export function displayUrl({ protocol, host, pathname }: Pick<URL, "protocol" | "host" | "pathname">): string {
  const path = pathname.replace(/[^/]+/g, displaySegment);
  return maskTokens(`${protocol}//${host}${path}`);
}

/** It names a part of a message, and contains no value. `URL` has encoded its braces and spaces. */
const PLACEHOLDER = /\$(?:\{|%7B)(?:payload|metadata|header|message|gen):(?!-)(?:[\w.| -]|%20|%7C)+(?:\}|%7D)/gi;

function displaySegment(segment: string): string {
  if (mayBeToken(segment.replace(PLACEHOLDER, ""))) return MASK;
  return segment.replace(PLACEHOLDER, (placeholder) => decodeURIComponent(placeholder));
}

function mayBeToken(segment: string): boolean {
  if (/:|%3a/i.test(segment) || UUID.test(segment) || /[a-z\d]{24}/i.test(segment)) return true;
  const isMixed = /[a-z]/.test(segment) && /[A-Z]/.test(segment) && /\d/.test(segment);
  return (isMixed && segment.length >= 12) || /(?=[a-z]{0,15}\d)[a-z\d]{16}/i.test(segment);
}
