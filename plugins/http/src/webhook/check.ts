import { timingSafeEqual } from "node:crypto";
import type { SignatureConfig } from "./config.ts";
import { hmac, SCHEMES } from "./schemes.ts";

/** Returns why a signature is invalid, or `undefined`. `now` is in Unix milliseconds. */
export type SignatureCheck = (
  body: Uint8Array,
  headerOf: (name: string) => string | undefined,
  now: number,
) => string | undefined;

const TOLERANCE_MS = 300_000;

/** Creates a constant-time signature check. */
export function signatureCheck(config: SignatureConfig): SignatureCheck {
  const scheme = SCHEMES[config.scheme];
  const header = config.header?.toLowerCase() ?? scheme.header;
  const tolerance = config.tolerance_ms ?? TOLERANCE_MS;
  const secrets = secretsOf(config);
  return (body, headerOf, now) => {
    const value = headerOf(header);
    if (value === undefined) return "Missing signature";
    const parsed = scheme.read(value, headerOf);
    if (!parsed) return "Malformed signature";
    if (parsed.seconds !== undefined && Math.abs(now - parsed.seconds * 1000) > tolerance)
      return "Signature is too old";
    let matches = false;
    for (const secret of secrets) {
      const expected = hmac(parsed.key(secret), parsed.prefix, body);
      for (const signature of parsed.signatures) matches = timingSafeEqual(signature, expected) || matches;
    }
    return matches ? undefined : "Invalid signature";
  };
}

export type Signer = (body: Uint8Array, id: string, now: number) => [name: string, value: string][];

/** Signs with the first secret. */
export function signer(config: SignatureConfig): Signer {
  const scheme = SCHEMES[config.scheme];
  const header = config.header?.toLowerCase() ?? scheme.header;
  const [secret] = secretsOf(config);
  return (body, id, now) => scheme.sign(body, secret!, id, Math.floor(now / 1000), header);
}

function secretsOf({ secret }: SignatureConfig): readonly string[] {
  return typeof secret === "string" ? [secret] : secret;
}
