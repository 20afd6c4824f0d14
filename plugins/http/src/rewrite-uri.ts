/** Separates the parts of an `http:` URI that are for mqb from those that are for the server. */
import { expandHeaderParam } from "@mqb/net";
import { type EndpointUri, errors, percentDecode, type Side } from "@mqb/sdk";
import { nearest } from "@mqb/sdk/unstable";
import { httpSchema } from "./config.ts";

type Param = EndpointUri["params"][number];

const WILDCARD = /^(?:0\.0\.0\.0|\[[0:]+\]|\*|)(?::\d*)?$/;
/** Servers have parameters with these names too, so a download takes them only from the fragment. */
const COMMON_NAMES: ReadonlySet<string> = new Set(["url", "format", "method", "body", "proxy", "csv", "tls", "oauth2"]);
/** Options that only a listener has, and that no server is likely to have. */
const LISTENER_OPTIONS: readonly string[] =
  `hmac_secret hmac_header hmac_algorithm hmac_encoding hmac_scheme hmac_tolerance_ms
  webhook_signature required_headers fire_and_forget receive_streamable allowed_origins ignore_probes decode_forms trust_metadata forward_headers
  message_id_header idempotency_key_header request_id_header server_protocol concurrency_limit internal_buffer_size
  max_body_bytes max_buffered_bytes header_read_timeout_ms inline_response_fast_path`.split(/\s+/);
/** The options of `@mqb/download`, which may not be installed. A test of that package keeps this list complete. */
const DOWNLOAD_OPTIONS: readonly string[] =
  `url format csv custom_headers records_at page_param offset_param cursor_param cursor_at cursor_field max_pages method
  body body_file polling_interval_ms reconnect basic_auth oauth2 tls proxy request_timeout_ms max_message_bytes`.split(
    /\s+/,
  );
/** The options of a download whose misspellings are unlikely to be parameters of a server. */
const DISTINCTIVE_OPTIONS: readonly string[] =
  "bearer_token basic_auth custom_headers records_at page_param offset_param cursor_param polling_interval_ms".split(
    " ",
  );
/** Names that users of other tools try. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ["webhook_secret", "hmac_secret"],
  ["signing_secret", "hmac_secret"],
  ["signature_secret", "hmac_secret"],
  ["poll", "polling_interval_ms"],
  ["poll_interval", "polling_interval_ms"],
  ["polling_interval", "polling_interval_ms"],
  ["poll_interval_ms", "polling_interval_ms"],
  ["records_path", "records_at"],
  ["record_path", "records_at"],
  ["bearer", "bearer_token"],
]);
const LOCAL = /^\/\/(?:localhost|[\d.]+|\[[\da-f:]+\])(?::\d+)?(?:\/|$)/i;
/** The URL of a queue in AWS, LocalStack or ElasticMQ. Without an `Action`, it serves no plain HTTP request. */
const SQS_QUEUE =
  /^\/\/(?:(?:[\w-]+\.)?sqs[.-][\w.-]+\.(?:amazonaws\.com(?:\.cn)?|localstack\.cloud:\d+)|(?:localhost|127\.0\.0\.1):(?:4566|9324|\d+(?=\/0{12}\/)))\/\d{12}\/[^/]+$/;
const HMAC_SHORTHAND = /^hmac_(?=(?:secret|header|algorithm|encoding|scheme|tolerance_ms)$)/;

/** Expands shorthands, and turns a source into a `download` unless it is a listen address. */
export function rewriteUri(uri: EndpointUri, side: Side): EndpointUri {
  if (SQS_QUEUE.test(uri.body) && !uri.params.some(([name]) => name === "Action")) return { ...uri, scheme: "sqs" };
  if (side === "output") return asTarget(uri);
  if (!listens(uri)) return asDownload(uri);
  const [, login, address] = /^\/\/([^/@]*:[^/@]*)@(.*)$/s.exec(uri.body) ?? [];
  const params = uri.params.filter(([name]) => name !== "listen");
  if (login !== undefined) params.push(["basic_auth", percentDecode(login)]);
  return { ...uri, ...(address && { body: `//${address}` }), params: params.map(forListener) };
}

/** The shorthands for headers name those that a request needs. `custom_headers` are those of the response. */
function forListener(param: Param): Param {
  const [name, value] = /^(?:bearer_token$|headers?\b|basic_auth$|forward_headers$)/.test(param[0])
    ? withHeaders(param)
    : param;
  const option = name === param[0] ? name : name.replace(/^custom_headers/, "required_headers");
  return [option.replace(/^hmac_/, "webhook_signature."), value];
}

/** Whether a source URI with this body listens even without `listen=true`. */
export function isWildcard(body: string): boolean {
  return WILDCARD.test(/^\/*(?:[^/#@]*@)?([^/#]*)/.exec(body)![1]!);
}

function listens({ body, params }: EndpointUri): boolean {
  const listen = params.find(isListenFlag)?.[1];
  if (listen !== undefined) return listen !== "false";
  return isWildcard(body) || params.some(([name]) => LISTENER_OPTIONS.includes(headOf([name, ""])));
}

/** A misspelled option would go to the server, and make a listener a download without a signature check. */
function rejectMisspelling([name, value]: Param, body: string): void {
  const head = headOf([name, value]);
  const names = [...LISTENER_OPTIONS, ...DISTINCTIVE_OPTIONS];
  const close = nearest(head, LOCAL.test(body) && value === "true" ? [...names, "listen"] : names);
  // A parameter such as `records_per` resembles an option by chance.
  const isTypo = close !== undefined && sharesLetters(head, close);
  const option = OTHER_NAMES.get(head) ?? (isTypo ? close : undefined) ?? (/^hmac[_-]/.test(head) && "hmac_secret");
  if (!option) return;
  throw errors.INVALID_URL(
    { target: "the HTTP source", reason: `"${name}" is not an option` },
    { hint: `did you mean "${option}"? To send it to the server, add listen=false` },
  );
}

/** Whether each name has at most two letters that the other lacks. */
function sharesLetters(a: string, b: string): boolean {
  const extra = (one: string, other: string): number =>
    [...other.toLowerCase()].reduce((rest, letter) => rest.replace(letter, ""), one.toLowerCase()).length;
  return Math.max(extra(a, b), extra(b, a)) <= 2;
}

function isListenFlag([name, value]: Param): boolean {
  return name === "listen" && /^(?:true|false|)$/.test(value);
}

function asDownload({ scheme, body, rawQuery, params }: EndpointUri): EndpointUri {
  const { address, pairs, fragment } = partsOf(body, rawQuery);
  const hasBody = [...pairs.map(paramOf), ...fragment].some((param) => isBody(param));
  const options: Param[] = [];
  const forServer = pairs.filter((pair) => {
    const param = withHeaders(paramOf(pair));
    const isMethod = pair === "method=POST" || pair === "method=PUT";
    if (isMethod && !hasBody) throw ambiguousMethod(pair);
    const isOption = isMethod || (DOWNLOAD_OPTIONS.includes(headOf(param)) && !isCommon(param));
    if (isOption) options.push(param);
    else if (!params.some(isListenFlag)) rejectMisspelling(param, body);
    return !isOption && !isListenFlag(param);
  });
  const url = `${scheme}:${address}${forServer.length > 0 ? `?${forServer.join("&")}` : ""}`;
  const all = [...options, ...fragment.map(withHeaders)].map(withBodyFile);
  return { scheme: "download", body: "", params: [["url", url], ...all] };
}

function partsOf(body: string, rawQuery: string | undefined): { address: string; pairs: string[]; fragment: Param[] } {
  const text = rawQuery === undefined ? body : `${body}?${rawQuery}`;
  // A body may contain # and ?, as in {"channel":"#orders"}.
  const [, address = "", query, fragment = ""] = /^([^?#]*)(?:\?(.*?))?(?:#(\w[\w.-]*=.*|[^"=&]*))?$/s.exec(text) ?? [];
  // A fragment without options is an anchor.
  const options = fragment.includes("=") ? optionsOf(fragment) : [];
  return { address: address || body, pairs: query?.split("&") ?? [], fragment: options };
}

/** `body` extends to the next option, so that it can be a form. A form keeps its encoding. */
function optionsOf(fragment: string): Param[] {
  const pairs: string[] = [];
  for (const pair of fragment.split("&")) {
    const head = headOf(withSignature(withHeaders(paramOf(pair))));
    const isOption = head !== "body" && (Object.hasOwn(httpSchema.shape, head) || DOWNLOAD_OPTIONS.includes(head));
    pairs.push(!isOption && pairs.at(-1)?.startsWith("body=") ? `${pairs.pop()}&${pair}` : pair);
  }
  return pairs.map((pair) => (/^body=[\w%.[\]-]+=/.test(pair) ? ["body", pair.slice("body=".length)] : paramOf(pair)));
}

/** Servers have a parameter `body` too, but not one with JSON or the name of a file. */
function isBody([name, value]: Param): boolean {
  return name === "body_file" || (name === "body" && /^(?:\{\s*"|\[|@[\w./-]+\.\w+$)/.test(value));
}

/** The form of curl's --data. */
function withBodyFile([name, value]: Param): Param {
  return name === "body" && value.startsWith("@") ? ["body_file", value.slice(1)] : [name, value];
}

/** The server's parameters are normally encoded again, which would invalidate a signature if it changes them. */
function asTarget(uri: EndpointUri): EndpointUri {
  const { address, pairs, fragment } = partsOf(uri.body, uri.rawQuery);
  const written = fragment.length > 0 ? pairs.filter((pair) => pair !== "").map(paramOf) : uri.params;
  if ([...written, ...fragment].some(([name]) => name === "max_attempts")) throw misplacedMaxAttempts();

  const shared = sharedParams(written);
  const params = written.map((param) => (shared.includes(param) ? param : withSignature(withHeaders(param))));
  // Only a listener has the option `path`.
  const isOption = (param: Param): boolean =>
    Object.hasOwn(httpSchema.shape, headOf(param)) &&
    !shared.includes(param) &&
    param[0] !== "path" &&
    (param[0] !== "body" || isBody(param));
  const forServer = pairs.filter((pair) => pair !== "").filter((_, index) => !isOption(params[index]!));
  const wouldChange =
    shared.length > 0 ||
    forServer.some((pair) => /^(?:path|body)=/.test(pair) || paramOf(pair).map(encodeURIComponent).join("=") !== pair);
  if (fragment.length === 0 && (!wouldChange || params.some(([name]) => name === "url"))) return { ...uri, params };
  const body = forServer.length > 0 ? `${address}?${forServer.join("&")}` : address;
  return {
    ...uri,
    body,
    params: [...params.filter(isOption), ...fragment.map((param) => withSignature(withHeaders(param)))],
  };
}

/**
 * The parameters of a target's query that could be options, but that servers have too. mq-bridge sends them to the server,
 * so they are options only after `#`, or next to an option that shows it.
 */
export function sharedParams(params: readonly Param[]): Param[] {
  if (params.some(([name]) => name === "url")) return [];
  const isBatched = params.some(([name]) => name === "body_format" || name === "batch_field");
  return params.filter((param) =>
    param[0] === "batch_size" ? !isBatched : /^content[_-]type$/i.test(param[0]) && withHeaders(param)[0] !== param[0],
  );
}

function paramOf(pair: string): Param {
  const [, name, value = ""] = /^([^=]*)(?:=(.*))?$/s.exec(pair)!;
  return [percentDecode(name!), percentDecode(value)];
}

function headOf([name]: Param): string {
  return name.split(".", 1)[0]!;
}

/** A JSON object or a URL shows that a common name means the option. */
function isCommon([name, value]: Param): boolean {
  if (name === "proxy") return !/^(?:none$|https?:\/\/)/.test(value);
  return COMMON_NAMES.has(name) && (name === "body" ? !isBody([name, value]) : !value.startsWith("{"));
}

function withHeaders([name, value]: Param): Param {
  if (name === "forward_headers") return withHeaderList([name, value]);
  if (name === "basic_auth" && /^[^[:][^:]*:/.test(value)) return [name, JSON.stringify(value.split(/:(.*)/s, 2))];
  return expandHeaderParam([name, value]);
}

/** `forward_headers` also takes comma-separated names. */
function withHeaderList([name, value]: Param): Param {
  const isNames = name === "forward_headers" && !/^(?:true$|false$|\[)/.test(value);
  return [name, isNames ? JSON.stringify(value.split(",")) : value];
}

function withSignature([name, value]: Param): Param {
  return [name.replace(HMAC_SHORTHAND, "webhook_signature."), value];
}

function ambiguousMethod(pair: string): Error {
  return errors.INVALID_URL(
    { target: "the HTTP source", reason: `it is unclear whether ${pair} is for receiving or for sending requests` },
    {
      hint: "add listen=true to receive requests, or end the URL with #method=POST&body=JSON to read the response to one",
    },
  );
}

function misplacedMaxAttempts(): Error {
  return errors.INVALID_URL(
    { target: "the HTTP target", reason: "max_attempts is an option of the route" },
    {
      hint: "set it next to input and output, or append '|retry?max_attempts=N'; a parameter of the server belongs in the url option",
    },
  );
}
