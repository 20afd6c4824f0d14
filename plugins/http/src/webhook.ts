import { createHmac, timingSafeEqual } from "node:crypto";
import * as z from "zod";

const secret = z.string().min(1, { error: "expected a secret" }).meta({ secret: true });

/** An empty key would let anyone sign. */
function hasKeys({
  scheme,
  secret: secrets,
}: {
  readonly scheme: string;
  readonly secret: string | string[];
}): boolean {
  return scheme !== "standard" || [secrets].flat().every((value) => standardKey(value).length > 0);
}

export const signatureSchema = z
  .strictObject({
    scheme: z.enum(["github", "stripe", "standard"]).meta({
      description:
        "The signature format: `github` = X-Hub-Signature-256 over the body, `stripe` = Stripe-Signature over time and body, `standard` = webhook-signature over id, time and body (standardwebhooks.com).",
    }),
    secret: z.union([secret, z.array(secret).min(1)]).meta({
      description:
        "The shared secret. For rotation, give a list: any of its secrets verifies, and the first one signs.",
    }),
    header: z
      .string()
      .regex(/^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/, { error: "expected the name of a header" })
      .nullish()
      .meta({ description: "Overrides the scheme's signature header." }),
    tolerance_ms: z.int().min(1).nullish().meta({
      default: 300_000,
      description: "Maximum difference between the signed timestamp and the current time. `github` has no timestamp.",
    }),
  })
  .refine(hasKeys, { path: ["secret"], error: "expected base64 after whsec_" });

export type SignatureConfig = z.output<typeof signatureSchema>;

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

/**
 * A signature format; see https://docs.github.com/webhooks, https://docs.stripe.com/webhooks and standardwebhooks.com.
 */
interface Scheme {
  readonly header: string;
  /** Returns the signature headers. `seconds` is Unix time. */
  sign(body: Uint8Array, secret: string, id: string, seconds: number, header: string): [string, string][];
  /** Parses the signature headers. Returns `undefined` if they are incomplete. */
  read(header: string, headerOf: (name: string) => string | undefined): ParsedSignature | undefined;
}

interface ParsedSignature {
  /** The signed text that precedes the body. */
  readonly prefix: string;
  /** The signed timestamp in Unix seconds, if the scheme has one. */
  readonly seconds: number | undefined;
  readonly signatures: readonly Buffer[];
  key(secret: string): Buffer;
}

const utf8 = (secret: string): Buffer => Buffer.from(secret, "utf8");

function hmac(key: Buffer, prefix: string, body: Uint8Array): Buffer {
  return createHmac("sha256", key).update(prefix).update(body).digest();
}

const hex = (text: string): Buffer | undefined => (/^[0-9a-f]{64}$/i.test(text) ? Buffer.from(text, "hex") : undefined);

const github: Scheme = {
  header: "x-hub-signature-256",
  sign: (body, secret, _id, _seconds, header) => [[header, `sha256=${hmac(utf8(secret), "", body).toString("hex")}`]],
  read(header) {
    const signature = header.startsWith("sha256=") ? hex(header.slice(7)) : undefined;
    return signature && { prefix: "", seconds: undefined, signatures: [signature], key: utf8 };
  },
};

const stripe: Scheme = {
  header: "stripe-signature",
  sign(body, secret, _id, seconds, header) {
    const signature = hmac(utf8(secret), `${seconds}.`, body).toString("hex");
    return [[header, `t=${seconds},v1=${signature}`]];
  },
  read(header) {
    const parts = header.split(",").map((part) => part.trim().split("="));
    const time = parts.find(([name]) => name === "t")?.[1];
    const signatures = parts.flatMap(([name, value = ""]) => (name === "v1" ? (hex(value) ?? []) : []));
    if (time === undefined || !/^\d{1,12}$/.test(time)) return undefined;
    return { prefix: `${time}.`, seconds: Number(time), signatures, key: utf8 };
  },
};

/** Standard Webhooks secrets are base64 after `whsec_`. Other secrets are used as UTF-8. */
function standardKey(secret: string): Buffer {
  return secret.startsWith("whsec_") ? Buffer.from(secret.slice(6), "base64") : utf8(secret);
}

const standard: Scheme = {
  header: "webhook-signature",
  sign(body, secret, id, seconds, header) {
    const signature = hmac(standardKey(secret), `${id}.${seconds}.`, body).toString("base64");
    return [
      ["webhook-id", id],
      ["webhook-timestamp", String(seconds)],
      [header, `v1,${signature}`],
    ];
  },
  read(header, headerOf) {
    const id = headerOf("webhook-id");
    const time = headerOf("webhook-timestamp");
    if (id === undefined || time === undefined || !/^\d{1,12}$/.test(time)) return undefined;
    const signatures = header.split(" ").flatMap((part) => (part.startsWith("v1,") ? base64(part.slice(3)) : []));
    return { prefix: `${id}.${time}.`, seconds: Number(time), signatures, key: standardKey };
  },
};

function base64(text: string): Buffer[] {
  const bytes = Buffer.from(text, "base64");
  return bytes.length === 32 ? [bytes] : [];
}

const SCHEMES = { github, stripe, standard } as const;
