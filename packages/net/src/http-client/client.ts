import type { IncomingHttpHeaders } from "node:http";
import { Readable } from "node:stream";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import {
  classifyError,
  type ErrorCode,
  errors,
  isMqbError,
  MqbError,
  type OpenContext,
  orAborted,
  type Shared,
} from "@mqb/sdk";
import { isError } from "@mqb/sdk/unstable";
import type { Dispatcher } from "undici";
import { Body } from "../body.ts";
import { tlsFailure } from "../failure.ts";
import { AbortGroups } from "./abort-groups.ts";
import {
  awsSigner,
  type RequestSigner,
  type TokenPolicy,
  type TokenProvider,
  TokenSource,
  tokenGrant,
} from "./auth.ts";
import type { AuthConfig } from "./config.ts";
import { Exchange, type ExchangeContext, type ExchangeOptions, type ExchangeResult } from "./exchange.ts";
import { type ConnectionPool, createPool, type PoolOptions, sharePool } from "./pool.ts";
import { urlAuthorization } from "./proxy.ts";
import { type HttpResponse, responseError } from "./status.ts";

const MAX_RESPONSE_BYTES = 500 * 1024 * 1024;
const TIMEOUT_MS = 60_000;
/** A larger body is sent in slices of this size, because each one restarts undici's timeout. */
const SLICE_BYTES = 256 * 1024;
const TOKEN_TIMEOUT_MS = 30_000;

const TRANSPORT_ERRORS: ReadonlyMap<unknown, ErrorCode> = new Map([
  ["ECONNRESET", "CONNECTION_LOST"],
  ["EPIPE", "CONNECTION_LOST"],
  ["UND_ERR_SOCKET", "CONNECTION_LOST"],
  ["UND_ERR_CONNECT_TIMEOUT", "CONNECT_FAILED"],
  ["UND_ERR_HEADERS_TIMEOUT", "TIMEOUT"],
  ["UND_ERR_BODY_TIMEOUT", "TIMEOUT"],
]);

type Context = Pick<OpenContext, "baseDir" | "clock"> & Partial<Pick<OpenContext, "share">>;

export interface HttpClientOptions extends Omit<PoolOptions, "origin"> {
  /** The base URL. Credentials in it are sent as Basic authentication, unless `headers` or `auth` provide others. */
  readonly url: string;
  /** Names the server in errors. Must not contain credentials. */
  readonly target: string;
  /** Sent with every request. They take precedence over the headers of a request. */
  readonly headers?: Readonly<Record<string, string>> | null | undefined;
  readonly auth?: AuthConfig | null | undefined;
  /** The longest wait for an upload to advance, for the response headers or for the next part of the body; 0 disables it. Default: 60,000. */
  readonly timeoutMs?: number | null | undefined;
  /** Shares the connections with other clients that have the same settings, through `context.share`. Default: false. */
  readonly shared?: boolean;
}

export interface HttpRequest {
  /** Default: `GET`. */
  readonly method?: string;
  /** An encoded path and query, appended to the path of the base URL. Default: the base URL itself. */
  readonly path?: string;
  /** `path` replaces the path of the base URL. */
  readonly isAbsolute?: boolean;
  /** Names must be in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string | undefined;
  readonly signal?: AbortSignal;
  /** Overrides `HttpClientOptions.timeoutMs`. */
  readonly timeoutMs?: number;
}

/** A request that is sent as it is, except that a bearer token is added. */
interface PreparedRequest {
  readonly method: string;
  /** The complete encoded path and query. */
  readonly path: string;
  /** Alternating names and values. Must not include `authorization` if the client uses tokens. */
  readonly headers: string[];
  readonly body: Uint8Array | string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The longest wait for the response headers or the next part of the body. Default: unlimited. */
  readonly timeoutMs?: number;
  /** Whether the request may be repeated if its connection closes before the response. */
  readonly isRepeatable: boolean;
  /** Replaces `HttpClient.tokens`. */
  readonly tokens?: TokenProvider | undefined;
}

/** The argument of `HttpClient.exchange`. */
export type ExchangeRequest = PreparedRequest & ExchangeOptions;

/** Sends a request once. With `renewsToken`, it resolves with `undefined` for a complete 401 response. */
type Attempt<Response> = (options: Dispatcher.DispatchOptions, renewsToken: boolean) => Promise<Response | undefined>;

/** A response whose body is still arriving. Read or destroy `body`, and pass its errors to `HttpClient.classify`. */
export interface HttpStream {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

/**
 * An HTTP client for one server, with TLS, proxy support and authentication. It does not follow redirects. A request is
 * repeated once if its connection closes before the response, and once with a new token after a 401.
 *
 * @example
 * const client = await HttpClient.open({ url, target, path: context.path, tls, proxy, auth }, context);
 * const response = await client.request({ path: "/subjects", signal });
 * if (response.status >= 300) throw client.errorFor(response);
 */
export class HttpClient {
  readonly target: string;
  readonly url: URL;
  /** Set for `auth.oauth2` and `auth.login`. */
  tokens: TokenSource | undefined;
  private readonly origin: string;
  private readonly options: HttpClientOptions;
  private readonly context: Context;
  private readonly headers: Readonly<Record<string, string>>;
  private readonly exchanges: ExchangeContext;
  private pool!: Shared<ConnectionPool>;
  private sign: RequestSigner | undefined;

  private constructor(options: HttpClientOptions, context: Context) {
    this.target = options.target;
    this.url = new URL(options.url);
    this.origin = this.url.origin;
    this.options = options;
    this.context = context;
    this.exchanges = { clock: context.clock, aborts: new AbortGroups() };
    const authorization = options.auth ? undefined : urlAuthorization(this.url);
    const original = Object.entries(options.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]);
    this.headers = { ...(authorization && { authorization }), ...Object.fromEntries(original) };
  }

  /**
   * Creates a client, which connects on the first request.
   * @throws A `config` error if the TLS files or the proxy URL are invalid.
   */
  static async open(options: HttpClientOptions, context: Context): Promise<HttpClient> {
    const client = new HttpClient(options, context);
    const aws = options.auth?.aws_sigv4;
    client.sign = aws ? await awsSigner(aws, options.target) : undefined;
    client.tokens = await openTokenSource(options, context);
    const { baseDir, share } = context;
    const pool = { ...options, origin: client.origin };
    client.pool = await (options.shared && share ? sharePool(pool, { baseDir, share }) : createPool(pool, baseDir));
    return client;
  }

  /**
   * Resolves with the response, whatever its status.
   * @throws An environment fault if there is no complete response.
   */
  async request(request: HttpRequest): Promise<HttpResponse> {
    try {
      const prepared = await this.prepare({ ...request, headers: { "accept-encoding": "gzip", ...request.headers } });
      const { error, ...response } = await this.exchange({ ...prepared, maxResponseBytes: MAX_RESPONSE_BYTES });
      if (error !== undefined) throw error;
      return await decompress(response);
    } catch (error) {
      throw this.classify(error);
    }
  }

  /** Like `request`, but resolves when the headers have arrived. */
  async stream(request: HttpRequest): Promise<HttpStream> {
    const { signal } = request;
    try {
      return await this.send(await this.prepare(request), async (options, renewsToken) => {
        const pending = this.pool.value.dispatcher.request({ ...options, signal: signal ?? null });
        // undici applies the signal only once the request has a connection.
        const { statusCode: status, headers, body } = await (signal ? orAborted(pending, signal) : pending);
        // An abort between two reads must not become an unhandled error event.
        const response = { status, headers, body: body.on("error", () => {}) };
        if (status !== 401 || !renewsToken) return response;
        await this.read(response);
        return undefined;
      });
    } catch (error) {
      throw this.classify(error);
    }
  }

  /**
   * The basis of `request`, for a caller that forwards requests: it applies neither the base URL nor default headers or a
   * signature, and does not decompress the response.
   * @throws An unclassified error, the signal's reason or the deadline's error if no response headers arrive.
   */
  exchange(request: ExchangeRequest): Promise<ExchangeResult> {
    const { exchanges } = this;
    return this.send(request, (options, renewsToken) => {
      if (!renewsToken) return new Exchange(this.pool.value.dispatcher, options, request, exchanges).result;
      const consume: ExchangeOptions["consume"] = (head) => (head.status === 401 ? undefined : request.consume?.(head));
      const { result } = new Exchange(this.pool.value.dispatcher, options, { ...request, consume }, exchanges);
      return result.then((response) => (response.status === 401 && !response.error ? undefined : response));
    });
  }

  /** Reads the rest of a streamed response. */
  async read({ status, headers, body: stream }: HttpStream): Promise<HttpResponse> {
    try {
      const received = new Body();
      for await (const chunk of stream) {
        received.add(chunk as Buffer);
        if (received.size > MAX_RESPONSE_BYTES) throw new Error(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`);
      }
      return await decompress({ status, headers, body: received.toBuffer() });
    } catch (error) {
      throw this.classify(error);
    }
  }

  /** Returns the error for a response that is not 2xx. `code` overrides the classification by status. */
  errorFor(response: HttpResponse, code?: ErrorCode): MqbError {
    return responseError(response, this.target, this.context.clock.now(), code);
  }

  /** Converts a transport error to an environment fault. */
  classify(error: unknown): MqbError {
    const tls = this.tlsFault(error);
    if (tls) return tls;
    if (isError(error) && error.name === "AbortError") return errors.ABORTED(this, { cause: error });
    return classifyError(error, this.target, transportCode);
  }

  /** Converts a failed TLS handshake to an environment fault. Returns `undefined` for other errors. */
  tlsFault(error: unknown): MqbError | undefined {
    const tls = isMqbError(error) ? undefined : tlsFailure(error, this.url.host, this.options.tls);
    if (!tls) return undefined;
    // A certificate can expire or be replaced while the route runs, so the route retries instead of failing.
    return new MqbError(tls.code, "connection", tls.message, { cause: error, ...(tls.hint && { hint: tls.hint }) });
  }

  async close(): Promise<void> {
    await Promise.all([this.pool.release(), this.tokens?.close()]);
  }

  private async prepare(request: HttpRequest): Promise<PreparedRequest> {
    const { pathname, search, host } = this.url;
    const { method = "GET", body, signal, timeoutMs = this.options.timeoutMs ?? TIMEOUT_MS } = request;
    const prefix = request.isAbsolute ? "" : pathname.replace(/\/+$/, "");
    const path = request.path === undefined ? pathname + search : prefix + request.path;
    const unsigned: Record<string, string> = { accept: "*/*", ...request.headers, ...this.headers };
    if (this.tokens) delete unsigned["authorization"];
    const headers = (await this.sign?.({ host, method, path, headers: unsigned, body })) ?? unsigned;
    return { method, path, headers: Object.entries(headers).flat(), body, signal, timeoutMs, isRepeatable: true };
  }

  /** Adds the token, and repeats the request once after a 401 and once after a disconnect. */
  private async send<Response>(request: PreparedRequest, attempt: Attempt<Response>): Promise<Response> {
    const { method, path, body = null, signal, timeoutMs = 0, tokens = this.tokens } = request;
    const options = {
      origin: this.origin,
      method,
      path,
      headers: request.headers,
      body,
      headersTimeout: timeoutMs,
      bodyTimeout: timeoutMs,
    };
    let mayRepeat = request.isRepeatable;
    let renewsToken = tokens !== undefined;
    for (;;) {
      const token = tokens && (await (signal ? orAborted(tokens.token(), signal) : tokens.token()));
      const sent = token ? { ...options, headers: [...request.headers, "authorization", `Bearer ${token}`] } : options;
      try {
        const isSliced = timeoutMs > 0 && body !== null && body.length > SLICE_BYTES;
        const response = await attempt(isSliced ? { ...sent, ...sliced(body, sent.headers) } : sent, renewsToken);
        if (response) return response;
        tokens!.invalidate(token!);
        renewsToken = false;
      } catch (error) {
        if (!signal?.aborted && transportCode(error) !== "CONNECTION_LOST") this.pool.value.closeIdle();
        // The server may have closed an idle connection just as it was reused.
        if (!mayRepeat || transportCode(error) !== "CONNECTION_LOST") throw error;
        mayRepeat = false;
      }
    }
  }
}

function sliced(body: Uint8Array | string, headers: string[]): Pick<Dispatcher.DispatchOptions, "body" | "headers"> {
  const bytes = typeof body === "string" ? Buffer.from(body) : body;
  const slices = Array.from({ length: Math.ceil(bytes.length / SLICE_BYTES) }, (_, i) =>
    bytes.subarray(i * SLICE_BYTES, (i + 1) * SLICE_BYTES),
  );
  const hasLength = headers.some((name, i) => i % 2 === 0 && name === "content-length");
  return {
    body: Readable.from(slices),
    headers: hasLength ? headers : [...headers, "content-length", String(bytes.length)],
  };
}

async function decompress(response: HttpResponse): Promise<HttpResponse> {
  const { headers, body } = response;
  if (headers["content-encoding"] !== "gzip" || body.length === 0) return response;
  return { ...response, body: await promisify(gunzip)(body, { maxOutputLength: MAX_RESPONSE_BYTES }) };
}

function transportCode(error: unknown): ErrorCode | undefined {
  return TRANSPORT_ERRORS.get((error as { code?: unknown } | undefined)?.code);
}

/** Returns the token source for `auth.oauth2` or `auth.login`. It uses the TLS and proxy settings of the API. */
export async function openTokenSource(
  { auth, path, tls, proxy }: Pick<HttpClientOptions, "auth" | "path" | "tls" | "proxy">,
  context: Context,
  { timeoutMs = TOKEN_TIMEOUT_MS, ...policy }: TokenPolicy & { readonly timeoutMs?: number } = {},
): Promise<TokenSource | undefined> {
  const grant = auth && tokenGrant(auth);
  if (!grant) return undefined;
  const { origin, pathname } = new URL(grant.url);
  const options = { url: grant.url, target: `the token endpoint ${origin}${pathname}`, timeoutMs, path, tls, proxy };
  return new TokenSource(grant, await HttpClient.open(options, context), context.clock, policy);
}
