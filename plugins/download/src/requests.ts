import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import {
  basicAuthorization,
  customHeaders,
  HttpClient,
  type HttpStream,
  parseTarget,
  type Target,
} from "@mqb/net/http-client";
import { Backoff, displayUrl, errors, MqbError, type OpenContext, sleep } from "@mqb/sdk";
import { decodeText } from "@mqb/sdk/unstable";
import type { DownloadConfig } from "./config.ts";
import type { PageRequest } from "./page-request.ts";

const MAX_REDIRECTS = 20;
const MAX_ATTEMPTS = 5;
const BACKOFF = { initialMs: 250, maxMs: 5000 };
/** A rate limit that lasts longer fails the download. */
const MAX_RETRY_AFTER_MS = 15 * 60_000;
const ERROR_BYTES = 1024;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
/** The redirects that repeat the method and the body. */
const KEEPS_METHOD: ReadonlySet<number> = new Set([307, 308]);
const SQS_HINT = "this is an SQS queue: write aws://_?queue_url=URL";
const CREDENTIALS_HINT = "add bearer_token=TOKEN or headers.NAME=VALUE to the URL, or write https://USER:PASSWORD@HOST";
const FORM = /^[\w%.[\]-]+=/;

/** A successful response whose body is still arriving. */
export interface Response extends HttpStream {
  /** The URL after all redirects. */
  readonly url: string;
  readonly method: string;
}

/** The method of a download's requests. */
export function methodOf({ method, body, body_file }: DownloadConfig): string {
  return method ?? ((body ?? body_file) == null ? "GET" : "POST");
}

/** @throws A `config` error if `body_file` cannot be read. */
export async function firstRequest(
  { url, body, body_file: file }: DownloadConfig,
  baseDir: string,
): Promise<PageRequest> {
  if (file == null) return { url, body: body ?? undefined };
  const text = await readFile(resolve(baseDir, file))
    .then(decodeText)
    .catch((cause: unknown) => {
      throw errors.INVALID_CONFIG({ target: "the download", reason: `cannot read the body from ${file}` }, { cause });
    });
  return { url, body: /\.g(?:raph)?ql$/i.test(file) ? JSON.stringify({ query: text }) : text };
}

/** Sends the requests of a download, with one client per origin. Only the configured origin receives credentials. */
export class Requests {
  /** The failure after which `send` is waiting for its next attempt. */
  retriedError: unknown;
  readonly target: Target;
  private readonly config: DownloadConfig;
  private readonly context: Pick<OpenContext, "baseDir" | "clock" | "log" | "path">;
  private readonly signal: AbortSignal;
  private readonly clients = new Map<string, HttpClient>();
  private hasResponded = false;

  constructor(config: DownloadConfig, context: Requests["context"], signal: AbortSignal) {
    this.config = config;
    this.context = context;
    this.signal = signal;
    this.target = parseTarget(config.url);
  }

  /** Follows redirects. After the first response, it also retries transient failures, which a route cannot repeat. */
  async send(request: PageRequest): Promise<Response> {
    const { clock, log } = this.context;
    const backoff = new Backoff(BACKOFF);
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.follow(request);
      } catch (error) {
        const { kind, code, message, retryAfterMs = backoff.next() } = error as MqbError;
        const isTransient = kind === "retryable" || NETWORK_CODES.has(code);
        if (!isTransient || !this.hasResponded || attempt === MAX_ATTEMPTS || retryAfterMs > MAX_RETRY_AFTER_MS)
          throw error;
        if (retryAfterMs > BACKOFF.maxMs) log.warn(`${message}; retrying in ${Math.ceil(retryAfterMs / 1000)} s`);
        this.retriedError = error;
        if (!(await sleep(clock, retryAfterMs, this.signal))) throw error;
        this.retriedError = undefined;
      }
    }
  }

  /** Yields a complete body. An interrupted one is continued if the server can prove that the file is unchanged. */
  async *bytesOf(first: Response): AsyncGenerator<Buffer> {
    const { etag, "last-modified": modified } = first.headers;
    const validator = etag?.startsWith('"') ? etag : modified;
    let { body } = first;
    for (let received = 0; ; ) {
      const before = received;
      try {
        for await (const chunk of body as AsyncIterable<Buffer>) {
          received += chunk.length;
          yield chunk;
        }
        return;
      } catch (cause) {
        const reason = `the response ended after ${received} bytes`;
        const error = errors.CONNECTION_LOST({ target: this.target.display, reason }, { cause });
        if (!validator || first.method !== "GET" || received === before || this.signal.aborted) throw error;
        const rest = await this.send({
          url: first.url,
          headers: { range: `bytes=${received}-`, "if-range": validator },
        });
        ({ body } = rest);
        const [, start, last, size] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(rest.headers["content-range"] ?? "") ?? [];
        if (rest.status !== 206 || Number(start) !== received || Number(last) + 1 !== Number(size)) throw error;
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.clients.values()].map((client) => client.close()));
  }

  private async follow({ url: first, headers: extra, body: text }: PageRequest): Promise<Response> {
    let url = first;
    let method = extra?.["range"] ? "GET" : methodOf(this.config);
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const client = await this.clientOf(new URL(url).origin);
      const body = method === "GET" ? undefined : text;
      const type = FORM.test(body ?? "") ? "application/x-www-form-urlencoded" : "application/json";
      const headers = { "user-agent": "mqb", ...(body && { "content-type": type }), ...extra };
      const request = { method, path: pathOf(url), isAbsolute: true, headers, body, signal: this.signal };
      const response = await client.stream(request).catch((error: MqbError) => {
        throw this.withListenHint(error);
      });
      this.hasResponded = true;
      const { status } = response;
      if (status < 300) return { ...response, url, method };
      const start = await startOf(response);
      const { location } = response.headers;
      if (!REDIRECTS.has(status) || typeof location !== "string") throw this.statusError(client, response, start);
      url = this.redirect(url, location);
      if (!KEEPS_METHOD.has(status)) method = "GET";
    }
    throw this.invalid(`it redirects more than ${MAX_REDIRECTS} times`);
  }

  private redirect(from: string, location: string): string {
    const url = URL.parse(location, from);
    if (url?.protocol === "https:" || (url?.protocol === "http:" && /^http:/i.test(from)))
      return /^https?:\/\//i.test(location) ? location : url.href;
    throw this.invalid(`it redirects to ${url ? displayUrl(url) : "an invalid URL"}, which is not https`);
  }

  private statusError(client: HttpClient, { status, headers }: HttpStream, start: Buffer): MqbError {
    const body = /html/i.test(headers["content-type"] ?? "") ? Buffer.alloc(0) : start;
    const isLimited = status === 403 && headers["retry-after"] !== undefined;
    const error = client.errorFor({ status, headers, body }, isLimited ? "THROTTLED" : undefined);
    if (error.kind === "retryable") return error;
    const { message } = client.errorFor({ status, headers, body }, status === 401 ? "AUTH_FAILED" : "REQUEST_FAILED");
    const urlHint = body.includes("com.amazonaws.sqs#")
      ? SQS_HINT
      : "check the URL; a database or search index needs its own scheme, which `mqb list` shows";
    const isDenied = status === 401 || status === 403;
    const hint = isDenied ? CREDENTIALS_HINT : urlHint;
    return new MqbError(error.code, "permanent", message, { hint });
  }

  /** The address may have been meant for a listener. */
  private withListenHint(error: MqbError): MqbError {
    if (error.code !== errors.CONNECT_FAILED.code || this.hasResponded) return error;
    const hint = "check that the server is running; to receive requests on this address instead, add listen=true";
    return new MqbError(error.code, error.kind, error.message, { cause: error.cause, hint });
  }

  private async clientOf(origin: string): Promise<HttpClient> {
    const { config, context, target } = this;
    const { tls, proxy, request_timeout_ms: timeoutMs } = config;
    const common = { url: origin, path: `${context.path}.download`, proxy, timeoutMs };
    const login = config.basic_auth ?? target.login;
    const headers = {
      ...(login && { authorization: basicAuthorization(login) }),
      ...Object.fromEntries(customHeaders(config)),
    };
    const options =
      origin === target.origin
        ? { target: target.display, tls, headers, auth: { oauth2: config.oauth2 } }
        : {
            target: origin,
            tls: tls && { ...tls, cert_file: undefined, key_file: undefined, cert_password: undefined },
          };
    const client = this.clients.get(origin) ?? (await HttpClient.open({ ...common, ...options }, context));
    this.clients.set(origin, client);
    return client;
  }

  private invalid(reason: string): MqbError {
    return errors.INVALID_RESPONSE({ target: this.target.display, reason });
  }
}

const NETWORK_CODES: ReadonlySet<string> = new Set(
  [errors.CONNECT_FAILED, errors.CONNECTION_LOST, errors.TIMEOUT].map(({ code }) => code),
);

/** The path and query as they are written, because a signature covers their exact bytes. */
function pathOf(url: string): string {
  const [, path = ""] = /^[^/]*\/\/[^/?#]*([^#]*)/.exec(url) ?? [];
  return (path.startsWith("/") ? path : `/${path}`).replace(/[^!-~]+/g, encodeURI);
}

/** Reads the start of a body and discards the rest. */
async function startOf({ body }: HttpStream): Promise<Buffer> {
  let start = Buffer.alloc(0);
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      start = Buffer.concat([start, chunk]);
      if (start.length >= ERROR_BYTES) break;
    }
  } catch {
    // The status is what matters.
  }
  return start;
}
