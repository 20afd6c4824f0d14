import { type Clock, describeError, isMqbError } from "@mqb/sdk";
import type { Mechanism } from "kafkajs";
import type { KafkaConfig, KafkaToken, KafkaTokenProvider } from "../config.ts";
import { kafkaErrors } from "../errors.ts";

/** kafkajs re-authenticates 10 seconds before a session ends, and must get a new token then. */
const REFRESH_MARGIN_MS = 30_000;

export function usesOAuth({ oauth2, token_provider }: KafkaConfig): boolean {
  return oauth2 != null || token_provider != null;
}

/** SASL OAUTHBEARER (RFC 7628). The mechanism built into kafkajs mistakes the broker's error challenge for success. */
export function oauthBearer(config: KafkaConfig, timeoutMs: number, clock: Clock): Mechanism {
  const credentials = config.oauth2 ? new ClientCredentials(config.oauth2, clock) : undefined;
  const provider = config.token_provider ?? ((signal) => credentials!.token(signal));
  return {
    mechanism: "OAUTHBEARER",
    authenticationProvider: ({ host, port, saslAuthenticate }) => ({
      async authenticate() {
        const { token, extensions } = await getToken(provider, credentials?.source ?? "`token_provider`", timeoutMs);
        const pairs = Object.entries({ auth: `Bearer ${token}`, ...extensions }).map((pair) => pair.join("="));
        // Request and response begin with a 32-bit length.
        const request = Buffer.from(["\0\0\0\0n,,", ...pairs, "", ""].join("\x01"));
        request.writeInt32BE(request.length - 4);
        const challenge = await saslAuthenticate({
          request: { encode: () => request },
          response: { decode: (bytes) => bytes, parse: (bytes) => bytes.toString("utf8", 4) },
        });
        if (!challenge) return;
        credentials?.invalidate();
        const reason = challenge.replaceAll(token, "***");
        throw kafkaErrors.AUTH_FAILED({ target: `${host}:${port}`, mechanism: "OAUTHBEARER", reason });
      },
    }),
  };
}

async function getToken(provider: KafkaTokenProvider, source: string, timeoutMs: number): Promise<KafkaToken> {
  const signal = AbortSignal.timeout(timeoutMs);
  const timeout = new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  try {
    const result = await Promise.race([Promise.resolve(signal).then(provider), timeout]);
    const token = typeof result === "string" ? { token: result } : result;
    if (typeof token?.token !== "string" || token.token === "") throw new Error("the result contains no token");
    return token;
  } catch (cause) {
    throw isMqbError(cause)
      ? cause
      : kafkaErrors.TOKEN_UNAVAILABLE({ source, reason: describeError(cause) }, { cause });
  }
}

/** The client credentials grant (RFC 6749, section 4.4). All connections of a client share one token. */
class ClientCredentials {
  readonly source: string;
  private readonly config: NonNullable<KafkaConfig["oauth2"]>;
  private readonly clock: Clock;
  private cached: Promise<KafkaToken> | undefined;
  private refreshAt = Number.POSITIVE_INFINITY;

  constructor(config: NonNullable<KafkaConfig["oauth2"]>, clock: Clock) {
    this.config = config;
    this.clock = clock;
    this.source = new URL(config.token_url).origin;
  }

  token(signal: AbortSignal): Promise<KafkaToken> {
    if (this.clock.monotonic() >= this.refreshAt) this.invalidate();
    return (this.cached ??= this.request(signal).catch((error: unknown) => {
      this.invalidate();
      throw error;
    }));
  }

  invalidate(): void {
    this.cached = undefined;
    this.refreshAt = Number.POSITIVE_INFINITY;
  }

  private async request(signal: AbortSignal): Promise<KafkaToken> {
    const { token_url, client_id, client_secret, scope, audience, extensions } = this.config;
    const response = await fetch(token_url, {
      method: "POST",
      headers: { authorization: `Basic ${btoa([client_id, client_secret].map(encodeURIComponent).join(":"))}` },
      body: new URLSearchParams({
        grant_type: "client_credentials",
        ...(scope && { scope }),
        ...(audience && { audience }),
      }),
      redirect: "manual",
      signal,
    });
    const { status } = response;
    if (!response.ok) {
      await response.body?.cancel();
      if (status >= 500 || status === 408 || status === 429) throw new Error(`HTTP ${status}`);
      throw kafkaErrors.TOKEN_DENIED({ source: this.source, status });
    }
    // A parse error would quote the body, which may hold the token.
    const body = (await response.json().catch(() => null)) as { access_token?: unknown; expires_in?: unknown } | null;
    if (typeof body?.access_token !== "string") throw new Error("the response is not JSON with an `access_token`");
    this.refreshAt = this.clock.monotonic() + 1000 * (Number(body.expires_in) || 0) - REFRESH_MARGIN_MS;
    return { token: body.access_token, extensions: extensions ?? {} };
  }
}
