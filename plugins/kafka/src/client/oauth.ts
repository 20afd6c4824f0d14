import type { TokenSource } from "@mqb/net/http-client";
import { errors, isMqbError, type OpenContext, orAborted } from "@mqb/sdk";
import type { Mechanism } from "kafkajs";
import type { KafkaConfig, KafkaToken, KafkaTokenProvider } from "../config.ts";
import { kafkaErrors } from "../errors.ts";

type Context = Pick<OpenContext, "baseDir" | "path" | "clock">;

/** kafkajs re-authenticates 10 seconds before a session ends, and must get a new token then. */
const REFRESH_MARGIN_MS = 30_000;

export function usesOAuth({ oauth2, token_provider }: KafkaConfig): boolean {
  return oauth2 != null || token_provider != null;
}

/** SASL OAUTHBEARER (RFC 7628). The mechanism built into kafkajs mistakes the broker's error challenge for success. */
export async function oauthBearer(config: KafkaConfig, timeoutMs: number, context: Context): Promise<Mechanism> {
  const { oauth2 } = config;
  const tokens = oauth2 ? await openTokens(oauth2, timeoutMs, context) : undefined;
  const provider =
    config.token_provider ?? (async () => ({ token: await tokens!.token(), extensions: oauth2?.extensions ?? {} }));
  const target = oauth2 ? `the token endpoint ${new URL(oauth2.token_url).origin}` : "the `token_provider`";
  return {
    mechanism: "OAUTHBEARER",
    authenticationProvider: ({ host, port, saslAuthenticate }) => ({
      async authenticate() {
        const { token, extensions } = await getToken(provider, target, timeoutMs);
        const pairs = Object.entries({ auth: `Bearer ${token}`, ...extensions }).map((pair) => pair.join("="));
        // Request and response begin with a 32-bit length.
        const request = Buffer.from(["\0\0\0\0n,,", ...pairs, "", ""].join("\x01"));
        request.writeInt32BE(request.length - 4);
        const challenge = await saslAuthenticate({
          request: { encode: () => request },
          response: { decode: (bytes) => bytes, parse: (bytes) => bytes.toString("utf8", 4) },
        });
        if (!challenge) return;
        tokens?.invalidate(token);
        const reason = challenge.replaceAll(token, "***");
        throw kafkaErrors.AUTH_FAILED({ target: `${host}:${port}`, mechanism: "OAUTHBEARER", reason });
      },
    }),
  };
}

async function getToken(provider: KafkaTokenProvider, target: string, timeoutMs: number): Promise<KafkaToken> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const result = await orAborted(Promise.resolve(signal).then(provider), signal);
    const token = typeof result === "string" ? { token: result } : result;
    if (typeof token?.token !== "string" || token.token === "") throw new Error("the result contains no token");
    return token;
  } catch (cause) {
    throw isMqbError(cause) ? cause : errors.UNAVAILABLE({ target }, { cause });
  }
}

/**
 * The tokens that all connections of a client share. The source is never closed: its connection closes after a few idle seconds,
 * and does not keep the process alive.
 */
async function openTokens(
  oauth2: NonNullable<KafkaConfig["oauth2"]>,
  timeoutMs: number,
  context: Context,
): Promise<TokenSource | undefined> {
  const { openTokenSource } = await import("@mqb/net/http-client");
  const auth = { oauth2: { ...oauth2, client_auth: "basic" } } as const;
  return openTokenSource({ auth, path: `${context.path}.kafka`, proxy: "none" }, context, {
    timeoutMs,
    cacheMs: (lifetimeMs = 0) => lifetimeMs - REFRESH_MARGIN_MS,
    denied: (status) => kafkaErrors.TOKEN_DENIED({ source: new URL(oauth2.token_url).origin, status }),
  });
}
