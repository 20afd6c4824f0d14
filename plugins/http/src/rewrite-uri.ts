/**
 * Separates the parts of an `http:` URI that are for mqb from those that are for the server.
 *
 * The name decides, never the value: a query parameter with the name of an option is for mqb, and the server receives the
 * others as they are written, so that signed URLs stay valid. Everything after `#` or next to the URI is an option.
 */
import { expandHeaderParams } from "@mqb/net/unstable";
import { type EndpointUri, errors, percentDecode, type Side } from "@mqb/sdk";
import { nearest } from "@mqb/sdk/unstable";
import { httpSchema } from "./config.ts";
import { signatureSchema } from "./webhook.ts";

type Param = EndpointUri["params"][number];

interface UriParts {
  /** `//host:port/path` */
  readonly address: string;
  /** The undecoded `name=value` pairs of the query. */
  readonly query: readonly string[];
  /** The parameters after `#` and next to the URI. */
  readonly options: readonly Param[];
}

/** `header` is no option, but may contain a credential: it is taken out of the query to be rejected. */
const HEADER_NAMES = ["bearer_token", "headers", "header"];
const HMAC_NAMES = Object.keys(signatureSchema.shape).map((field) => `hmac_${field}`);
/** The options of `@mqb/download`, which may not be installed. A test of that package keeps this list complete. */
const DOWNLOAD_OPTIONS =
  `url format csv custom_headers records_at page_param offset_param cursor_param cursor_at cursor_field max_pages method
  body body_file polling_interval_ms reconnect basic_auth oauth2 tls proxy request_timeout_ms max_message_bytes`.split(
    /\s+/,
  );
const INPUT_OPTIONS = Object.entries(httpSchema.shape)
  .filter(([, schema]) => schema.meta()?.["x-mqb-side"] !== "output")
  .map(([name]) => name);

/** The options that make a source a listener. */
const LISTENER_NAMES = without([...INPUT_OPTIONS, ...HMAC_NAMES], [...DOWNLOAD_OPTIONS, "path", "workers"]);
/** The names that mqb takes out of a query. Those that are omitted are common in the URLs of servers. */
const OWN_NAMES: Readonly<Record<Side, readonly string[]>> = {
  input: without([...DOWNLOAD_OPTIONS, ...LISTENER_NAMES, ...HEADER_NAMES], ["url", "format", "method", "body"]),
  output: without([...Object.keys(httpSchema.shape), ...HMAC_NAMES, ...HEADER_NAMES], ["path", "batch_size"]),
};

const WILDCARD = /^(?:0\.0\.0\.0|\[[0:]+\]|\*|)(?::\d*)?$/;
/** The URL of a queue in AWS, LocalStack or ElasticMQ. Without an `Action`, it serves no plain HTTP request. */
const SQS_QUEUE =
  /^\/\/(?:(?:[\w-]+\.)?sqs[.-][\w.-]+\.(?:amazonaws\.com(?:\.cn)?|localstack\.cloud:\d+)|(?:localhost|127\.0\.0\.1):(?:4566|9324|\d+(?=\/0{12}\/)))\/\d{12}\/[^/]+$/;

/** Expands shorthands, and turns a source into a `download` unless it is a listen address. */
export function rewriteUri(uri: EndpointUri, side: Side): EndpointUri {
  if (SQS_QUEUE.test(uri.body) && !uri.params.some(([name]) => name === "Action")) return { ...uri, scheme: "sqs" };

  const parts = partsOf(uri);
  if (side === "output") return asTarget(uri.scheme, parts);

  const source = {
    address: parts.address,
    query: parts.query.filter((pair) => paramOf(pair)[0] !== "listen"),
    options: parts.options.filter(([name]) => name !== "listen"),
  };
  return listens(parts) ? asListener(uri.scheme, source) : asDownload(uri.scheme, source);
}

/** Whether a source URI with this body listens even without `listen=true`. */
export function isWildcard(body: string): boolean {
  return WILDCARD.test(/^\/*(?:[^/#@]*@)?([^/#]*)/.exec(body)![1]!);
}

function partsOf({ body, rawQuery, options = [] }: EndpointUri): UriParts {
  const text = rawQuery === undefined ? body : `${body}?${rawQuery}`;
  // Only `#NAME=` starts the options, because a value may contain a #, as in body={"channel":"#orders"}.
  const [url = "", fragment = ""] = text.split(/#(\w[\w.-]*=.*)/s);
  const [address = "", query] = url.split(/\?(.*)/s);

  return { address, query: query?.split("&") ?? [], options: [...paramsOf(fragment.split("&")), ...options] };
}

function listens({ address, query, options }: UriParts): boolean {
  const params = [...paramsOf(query), ...options];
  const listen = params.findLast(([name]) => name === "listen")?.[1];
  if (listen === undefined)
    return isWildcard(address) || params.some(([name]) => LISTENER_NAMES.includes(headOf(name)));

  if (!["true", "false", ""].includes(listen))
    throw notForServer("input", "listen is not a boolean", "write listen=true");
  return listen !== "false";
}

function asListener(scheme: string, { address, query, options }: UriParts): EndpointUri {
  const params = [...paramsOf(query), ...options];
  const [, login, hostAndPath] = /^\/\/([^/@]*:[^/@]*)@(.*)$/s.exec(address) ?? [];
  if (login !== undefined) params.push(["basic_auth", percentDecode(login)]);

  // The shorthands name the headers that a request needs. `custom_headers` are those of the response.
  const body = login === undefined ? address : `//${hostAndPath}`;
  return { scheme, body, params: expandShorthands(params, "required_headers") };
}

function asDownload(scheme: string, parts: UriParts): EndpointUri {
  const { url, params } = separate(parts, "input");
  const withoutAnchor = url.replace(/#[^&?]*$/, "");

  return { scheme: "download", body: "", params: [["url", `${scheme}:${withoutAnchor}`], ...params] };
}

function asTarget(scheme: string, parts: UriParts): EndpointUri {
  // The option `url` replaces the address, so there is no query that a parameter could stay in.
  const written = [...paramsOf(parts.query), ...parts.options];
  if (written.some(([name]) => name === "url"))
    return { scheme, body: parts.address, params: expandShorthands(written) };

  const { url, params } = separate(parts, "output");
  return { scheme, body: url, params };
}

/** Returns the URL for the server, without its scheme, and the options. */
function separate({ address, query, options }: UriParts, side: Side): { url: string; params: Param[] } {
  const isOption = (pair: string): boolean => OWN_NAMES[side].includes(headOf(paramOf(pair)[0]));
  const forServer = query.filter((pair) => !isOption(pair));
  for (const param of paramsOf(forServer)) rejectMistake(param, side);

  return {
    url: forServer.length > 0 ? `${address}?${forServer.join("&")}` : address,
    params: expandShorthands([...paramsOf(query.filter(isOption)), ...options]),
  };
}

/** Rejects a parameter that was probably meant for mqb. The server would ignore it, and log a misspelled credential. */
function rejectMistake([name, value]: Param, side: Side): void {
  // Short names resemble each other by chance.
  const head = headOf(name);
  const option = head.length > 4 ? nearest(head, OWN_NAMES[side], head.length < 10 ? 1 : 2) : undefined;
  if (option !== undefined) throw notForServer(side, `"${name}" is not an option`, `did you mean "${option}"?`);

  if (side === "input" && /^(?:method=(?:POST|PUT)$|body=[{[@])/.test(`${name}=${value}`)) {
    const remedy = "end the URL with #method=POST&body=JSON to send such a request, or add listen=true to receive them";
    throw notForServer(side, `"${name}" is an option of a download only after #`, remedy);
  }
  if (side === "output" && name === "max_attempts") {
    const remedy = "set it on the route, or append '|retry?max_attempts=N'";
    throw notForServer(side, "max_attempts is an option of the route", remedy);
  }
}

function notForServer(side: Side, reason: string, remedy: string): Error {
  const [target, endpoint] = side === "input" ? ["the HTTP source", "download"] : ["the HTTP target", "http"];
  const hint = `${remedy} (to send it to the server, write ${endpoint}:?url=URL with a percent-encoded URL)`;
  return errors.INVALID_URL({ target, reason }, { hint });
}

function expandShorthands(params: readonly Param[], headersOption?: string): Param[] {
  return expandHeaderParams(params, headersOption).map(([name, value]): Param => {
    if (HMAC_NAMES.includes(name)) return [name.replace("hmac_", "webhook_signature."), value];
    if (name === "basic_auth" && /^[^[:][^:]*:/.test(value)) return [name, JSON.stringify(value.split(/:(.*)/s, 2))];
    if (/^(?:forward|transport)_headers$/.test(name) && !/^(?:true$|false$|\[)/.test(value))
      return [name, JSON.stringify(value.split(","))];
    return [name, value];
  });
}

function paramsOf(pairs: readonly string[]): Param[] {
  return pairs.filter((pair) => pair !== "").map(paramOf);
}

function paramOf(pair: string): Param {
  const [name = "", value = ""] = pair.split(/=(.*)/s);
  return [decode(name), decode(value)];
}

/** Preserves a `%` without hex digits, like the parameters of every other scheme. */
function decode(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, percentDecode);
}

/** The option that a name such as `tls.ca_file` belongs to. */
function headOf(name: string): string {
  return name.replace(/\..*/s, "");
}

function without(names: readonly string[], omitted: readonly string[]): string[] {
  return names.filter((name) => !omitted.includes(name));
}
