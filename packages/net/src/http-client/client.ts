import type { IncomingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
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
import type { Dispatcher } from "undici";
import { Body } from "../body.ts";
import { tlsFailure } from "../failure.ts";
import { awsSigner, type RequestSigner, TokenSource, tokenGrant } from "./auth.ts";
import type { AuthConfig } from "./config.ts";
import { createPool, type PoolOptions } from "./pool.ts";
import { basicAuthorization } from "./proxy.ts";
import { type HttpResponse, responseError } from "./status.ts";

const MAX_RESPONSE_BYTES = 500 * 1024 * 1024;

const TRANSPORT_ERRORS: ReadonlyMap<unknown, ErrorCode> = new Map([
  ["ECONNRESET", "CONNECTION_LOST"],
  ["EPIPE", "CONNECTION_LOST"],
  ["UND_ERR_SOCKET", "CONNECTION_LOST"],
  ["UND_ERR_CONNECT_TIMEOUT", "CONNECT_FAILED"],
  ["UND_ERR_HEADERS_TIMEOUT", "TIMEOUT"],
  ["UND_ERR_BODY_TIMEOUT", "TIMEOUT"],
]);

type Context = Pick<OpenContext, "baseDir" | "clock">;

export interface HttpClientOptions extends Omit<PoolOptions, "origin"> {
  /** The base URL. Credentials in it are sent as Basic authentication, unless `headers` or `auth` provide others. */
  readonly url: string;
  /** Names the server in errors. Must not contain credentials. */
  readonly target: string;
  /** Sent with every request. They take precedence over the headers of a request. */
  readonly headers?: Readonly<Record<string, string>> | null | undefined;
  readonly auth?: AuthConfig | null | undefined;
  /** The longest wait for the response headers or the next part of the body; 0 disables it. Default: 300,000. */
  readonly timeoutMs?: number | null | undefined;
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
  private readonly options: HttpClientOptions;
  private readonly context: Context;
  private readonly headers: Readonly<Record<string, string>>;
  private pool!: Shared<Dispatcher>;
  private tokens: TokenSource | undefined;
  private sign: RequestSigner | undefined;

  private constructor(options: HttpClientOptions, context: Context) {
    this.target = options.target;
    this.url = new URL(options.url);
    this.options = options;
    this.context = context;
    const authorization = options.auth ? undefined : basicAuthorization(this.url);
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
    client.pool = await createPool({ ...options, origin: client.url.origin }, context.baseDir);
    return client;
  }

  /**
   * Resolves with the response, whatever its status.
   * @throws An environment fault if there is no complete response.
   */
  async request(request: HttpRequest): Promise<HttpResponse> {
    return this.read(await this.stream({ ...request, headers: { "accept-encoding": "gzip", ...request.headers } }));
  }

  /** Like `request`, but resolves when the headers have arrived. */
  async stream(request: HttpRequest): Promise<HttpStream> {
    const { tokens } = this;
    const { signal = new AbortController().signal } = request;
    try {
      const authorization = tokens && (await orAborted(tokens.authorization(), signal));
      const response = await this.send(request, authorization);
      if (response.status !== 401 || !tokens || !authorization) return response;
      await this.read(response);
      tokens.invalidate(authorization);
      return await this.send(request, await orAborted(tokens.authorization(), signal));
    } catch (error) {
      throw this.classify(error);
    }
  }

  /** Reads the rest of a streamed response. */
  async read({ status, headers, body: stream }: HttpStream): Promise<HttpResponse> {
    try {
      const received = new Body();
      for await (const chunk of stream) {
        received.add(chunk as Buffer);
        if (received.size > MAX_RESPONSE_BYTES) throw new Error(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`);
      }
      const body = received.toBuffer();
      if (headers["content-encoding"] !== "gzip" || body.length === 0) return { status, headers, body };
      return { status, headers, body: await promisify(gunzip)(body, { maxOutputLength: MAX_RESPONSE_BYTES }) };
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
    const tls = isMqbError(error) ? undefined : tlsFailure(error, this.url.host, this.options.tls);
    // A certificate can expire or be replaced while the route runs, so the route retries instead of failing.
    if (tls)
      return new MqbError(tls.code, "connection", tls.message, { cause: error, ...(tls.hint && { hint: tls.hint }) });
    if (error instanceof Error && error.name === "AbortError") return errors.ABORTED(this, { cause: error });
    return classifyError(error, this.target, transportCode);
  }

  async close(): Promise<void> {
    await Promise.all([this.pool.release(), this.tokens?.close()]);
  }

  private async send(request: HttpRequest, authorization: string | undefined): Promise<HttpStream> {
    const { pathname, search, origin, host } = this.url;
    const { method = "GET", body, signal = null, timeoutMs = this.options.timeoutMs ?? 300_000 } = request;
    const prefix = request.isAbsolute ? "" : pathname.replace(/\/+$/, "");
    const path = request.path === undefined ? pathname + search : prefix + request.path;
    const unsigned = { accept: "*/*", ...request.headers, ...this.headers, ...(authorization && { authorization }) };
    const headers = (await this.sign?.({ host, method, path, headers: unsigned, body })) ?? unsigned;
    const timeouts = { headersTimeout: timeoutMs, bodyTimeout: timeoutMs };
    const attempt = () => {
      const pending = this.pool.value.request({
        origin,
        method,
        path,
        headers,
        body: body ?? null,
        signal,
        ...timeouts,
      });
      // undici applies the signal only once the request has a connection.
      return signal ? orAborted(pending, signal) : pending;
    };
    const response = await attempt().catch((error: unknown) => {
      // The server may have closed an idle connection just as it was reused.
      if (transportCode(error) === "CONNECTION_LOST") return attempt();
      throw error;
    });
    // An abort between two reads must not become an unhandled error event.
    return { status: response.statusCode, headers: response.headers, body: response.body.on("error", () => {}) };
  }
}

function transportCode(error: unknown): ErrorCode | undefined {
  return TRANSPORT_ERRORS.get((error as { code?: unknown } | undefined)?.code);
}

/** Returns the token source for `auth.oauth2` or `auth.login`. It uses the TLS and proxy settings of the API. */
export async function openTokenSource(
  { auth, path, tls, proxy }: Pick<HttpClientOptions, "auth" | "path" | "tls" | "proxy">,
  context: Context,
): Promise<TokenSource | undefined> {
  const grant = auth && tokenGrant(auth);
  if (!grant) return undefined;
  const { origin, pathname } = new URL(grant.url);
  const options = { url: grant.url, target: `the token endpoint ${origin}${pathname}`, timeoutMs: 30_000 };
  return new TokenSource(grant, await HttpClient.open({ ...options, path, tls, proxy }, context), context.clock);
}
