import { createHash } from "node:crypto";
import { type Clock, errors } from "@mqb/sdk";
import type { AuthConfig } from "./config.ts";
import { resolvePointer } from "./pointer.ts";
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
  const basic = Buffer.from([client_id, client_secret].map(encodeURIComponent).join(":")).toString("base64");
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
      ...(isBasic && { authorization: `Basic ${basic}` }),
    },
    body: form.toString(),
    token: "/access_token",
    expires_in: "/expires_in",
  };
}

/** Caches a bearer token and renews it a minute before it expires, or after half of a shorter lifetime. */
export class TokenSource {
  private readonly grant: TokenGrant;
  private readonly endpoint: TokenEndpoint;
  private readonly clock: Clock;
  private current: { readonly header: string; readonly renewAt: number } | undefined;
  private fetching: Promise<string> | undefined;

  constructor(grant: TokenGrant, endpoint: TokenEndpoint, clock: Clock) {
    this.grant = grant;
    this.endpoint = endpoint;
    this.clock = clock;
  }

  /**
   * Returns the value of the `Authorization` header. Concurrent callers share one token request.
   * @throws An environment fault, never a `permanent` error.
   */
  async authorization(): Promise<string> {
    if (this.current && this.clock.now() < this.current.renewAt) return this.current.header;
    return (this.fetching ??= this.fetch().finally(() => {
      this.fetching = undefined;
    }));
  }

  /** Discards a token that the server rejected, unless it was already replaced. */
  invalidate(header: string): void {
    if (this.current?.header === header) this.current = undefined;
  }

  close(): Promise<void> {
    return this.endpoint.close();
  }

  private async fetch(): Promise<string> {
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
      const error = status === 429 || status >= 500 ? errors.UNAVAILABLE : errors.AUTH_FAILED;
      throw error({ target: endpoint.target, reason });
    }
    const milliseconds = (pointer: TokenGrant["expires_in"]) => Number(field(pointer) ?? Infinity) * 1000;
    const lifetime = Math.min(milliseconds(grant.expires_in), milliseconds(grant.expires_at) - now);
    const renewAt = Number.isFinite(lifetime) ? now + Math.max(lifetime - 60_000, lifetime / 2) : Infinity;
    this.current = { header: `Bearer ${token}`, renewAt };
    return this.current.header;
  }
}

function jsonFields(body: Buffer): (pointer: string | null | undefined) => unknown {
  try {
    const json: unknown = JSON.parse(body.toString());
    return (pointer) => (pointer == null ? undefined : resolvePointer(json, pointer));
  } catch {
    return () => undefined;
  }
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
