import { createHash } from "node:crypto";
import { type Clock, errors, type MqbError, tryParseJson } from "@mqb/sdk";
import type { AuthConfig } from "./config.ts";
import { resolvePointer } from "./pointer.ts";
import { basicAuthorization } from "./proxy.ts";
import type { HttpResponse } from "./status.ts";

type Headers = Readonly<Record<string, string>>;

/** The part of an `HttpClient` that requests tokens. */
interface TokenEndpoint {
  readonly target: string;
  request(request: { method: string; headers: Headers; body: string }): Promise<HttpResponse>;
  close(): Promise<void>;
}

/** How to request a token, and where the response has it. */
export interface TokenGrant {
  readonly url: string;
  readonly headers: Headers;
  readonly body: string;
  readonly token: string;
  readonly expires_in?: string | null | undefined;
  readonly expires_at?: string | null | undefined;
}

export function tokenGrant({ oauth2, login }: AuthConfig): TokenGrant | undefined {
  if (login) return { ...login, headers: { "content-type": "application/json" } };
  if (!oauth2) return undefined;
  const { client_id, client_secret, scope, audience } = oauth2;
  const isBasic = oauth2.client_auth === "basic";
  const authorization = basicAuthorization([client_id, client_secret].map(encodeURIComponent));
  const form = new URLSearchParams({
    grant_type: "client_credentials",
    ...(!isBasic && { client_id, client_secret }),
    ...(scope && { scope }),
    ...(audience && { audience }),
  });
  return {
    url: oauth2.token_url,
    headers: {
      "content-type": "application/x-www-form-urlencoded",
      ...(isBasic && { authorization }),
    },
    body: form.toString(),
    token: "/access_token",
    expires_in: "/expires_in",
  };
}

/** Provides the bearer tokens of requests. */
export interface TokenProvider {
  token(): Promise<string>;
  /** Discards a token that the server rejected, unless it was already replaced. */
  invalidate(token: string): void;
}

export interface TokenPolicy {
  /**
   * How long to use a token. `lifetimeMs` is `undefined` if the response does not state it. Default: until a minute before
   * it expires, or half of a shorter lifetime; without a lifetime, until a server rejects it.
   */
  readonly cacheMs?: (lifetimeMs: number | undefined) => number;
  /** The error for a status with which the token endpoint denies the request. Default: `AUTH_FAILED`. */
  readonly denied?: (status: number) => MqbError;
}

const RENEWAL_MARGIN_MS = 60_000;

function defaultCacheMs(lifetimeMs = Infinity): number {
  return Math.max(lifetimeMs - RENEWAL_MARGIN_MS, lifetimeMs / 2);
}

/** Caches a bearer token and renews it before it expires. At most one request is in flight, and a failure is not cached. */
export class TokenSource implements TokenProvider {
  private readonly grant: TokenGrant;
  private readonly endpoint: TokenEndpoint;
  private readonly clock: Clock;
  private readonly policy: TokenPolicy;
  private current: { readonly token: string; readonly renewAt: number } | undefined;
  private requesting: Promise<string> | undefined;

  constructor(grant: TokenGrant, endpoint: TokenEndpoint, clock: Clock, policy: TokenPolicy) {
    this.grant = grant;
    this.endpoint = endpoint;
    this.clock = clock;
    this.policy = policy;
  }

  /** @throws An environment fault or the error of `TokenPolicy.denied`, never a `permanent` error. */
  async token(): Promise<string> {
    if (this.current && this.clock.now() < this.current.renewAt) return this.current.token;
    return (this.requesting ??= this.request().finally(() => {
      this.requesting = undefined;
    }));
  }

  invalidate(token: string): void {
    if (this.current?.token === token) this.current = undefined;
  }

  close(): Promise<void> {
    return this.endpoint.close();
  }

  private async request(): Promise<string> {
    const { grant, endpoint } = this;
    const now = this.clock.now();
    const headers = { accept: "application/json", ...grant.headers };
    const { status, body } = await endpoint.request({ method: "POST", headers, body: grant.body });
    const field = jsonFields(body);
    const token = field(grant.token);
    if (status >= 300 || typeof token !== "string" || !/^[!-~]+$/.test(token)) {
      // The body may echo the credentials, so only an OAuth2 error code is shown.
      const code = /^(?:invalid|unauthorized|unsupported|access)_[a-z_]{1,20}$/.exec(String(field("/error")))?.[0];
      const reason =
        status < 300 ? `the response has no token at ${grant.token}` : `HTTP ${status} ${code ?? ""}`.trim();
      const failure = { target: endpoint.target, reason };
      if (status === 408 || status === 429 || status >= 500) throw errors.UNAVAILABLE(failure);
      throw (status >= 300 && this.policy.denied?.(status)) || errors.AUTH_FAILED(failure);
    }
    const milliseconds = (pointer: TokenGrant["expires_in"]) => Number(field(pointer) ?? Infinity) * 1000;
    const lifetime = Math.min(milliseconds(grant.expires_in), milliseconds(grant.expires_at) - now);
    const { cacheMs = defaultCacheMs } = this.policy;
    this.current = { token, renewAt: now + cacheMs(Number.isFinite(lifetime) ? lifetime : undefined) };
    return token;
  }
}

/**
 * Limits the token requests that the requests of one batch cause: it renews the token at most once, in case the server rejects
 * every token, and after a failure it requests none.
 */
export class BatchTokens implements TokenProvider {
  /** The error of the token request that failed. */
  failure: unknown;
  private readonly source: TokenProvider;
  private hasRenewed = false;

  constructor(source: TokenProvider) {
    this.source = source;
  }

  async token(): Promise<string> {
    if (this.failure !== undefined) throw this.failure;
    try {
      return await this.source.token();
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }

  invalidate(token: string): void {
    if (!this.hasRenewed) this.source.invalidate(token);
    this.hasRenewed = true;
  }
}

function jsonFields(body: Buffer): (pointer: string | null | undefined) => unknown {
  const json = tryParseJson(body);
  return (pointer) => (pointer == null ? undefined : resolvePointer(json, pointer));
}

/** Returns the headers of a request with its signature added. */
export type RequestSigner = (request: {
  readonly host: string;
  readonly method: string;
  readonly path: string;
  readonly headers: Headers;
  readonly body: Uint8Array | string | undefined;
}) => Promise<Headers>;

export async function awsSigner(config: NonNullable<AuthConfig["aws_sigv4"]>, target: string): Promise<RequestSigner> {
  const { default: aws4 } = await import("aws4");
  const credentials = await awsCredentials(config, target);
  return async ({ body, headers, ...request }) => {
    const identity = await credentials().catch((cause: unknown) => {
      throw errors.AUTH_FAILED({ target }, { cause });
    });
    // OpenSearch Serverless requires this header, and aws4 then uses it instead of the body.
    const hash = createHash("sha256")
      .update(body ?? "")
      .digest("hex");
    const { region, service } = config;
    const unsigned = { ...request, region, service, headers: { ...headers, "X-Amz-Content-Sha256": hash } };
    return aws4.sign(unsigned, identity).headers as Headers;
  };
}

async function awsCredentials(config: NonNullable<AuthConfig["aws_sigv4"]>, target: string) {
  const { env } = process;
  const [accessKeyId, secretAccessKey, sessionToken] = config.access_key
    ? [config.access_key, config.secret_key, config.session_token]
    : [env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"], env["AWS_SESSION_TOKEN"]];
  if (accessKeyId && secretAccessKey)
    return async () => ({ accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) });
  try {
    return (await import("@aws-sdk/credential-provider-node")).defaultProvider();
  } catch (cause) {
    const hint = "set access_key and secret_key, or install @aws-sdk/credential-provider-node to use a profile or role";
    throw errors.INVALID_CONFIG({ target, reason: "auth.aws_sigv4 has no credentials" }, { cause, hint });
  }
}
