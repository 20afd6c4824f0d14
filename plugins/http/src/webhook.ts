import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { peekJson } from "@mqb/json";
import { headerName, valueAt } from "@mqb/net/http-client";
import { readBase64 } from "@mqb/sdk/tables";
import * as z from "zod";

const secret = z.string().min(1, { error: "expected a secret" }).meta({ secret: true });

/** An empty key would let anyone sign. */
function hasKeys({
  scheme,
  secret: secrets,
}: {
  readonly scheme?: string | null | undefined;
  readonly secret: string | string[];
}): boolean {
  return scheme !== "standard" || [secrets].flat().every((value) => standardKey(value).length > 0);
}

export const signatureSchema = z
  .strictObject({
    scheme: z.enum(["github", "stripe", "slack", "standard", "plain"]).nullish().meta({
      description:
        "The signature format. `github` signs the body, in `X-Hub-Signature-256`. `stripe` and `slack` sign a timestamp and the body, in `Stripe-Signature` and `X-Slack-Signature`. `standard` (standardwebhooks.com) signs the ID, timestamp and body, in `webhook-signature`. `plain` is the HMAC of the body without a prefix. Default: `plain` if you set `header`, otherwise `github`. If you set neither option, a source also accepts the signatures of Shopify, WooCommerce, Gitea, Linear and Typeform, and a `plain` one in `X-Signature`.",
    }),
    secret: z.union([secret, z.array(secret).min(1)]).meta({
      description:
        "The secret that the sender and the receiver share. To rotate it, give a list: a source accepts any of the secrets, and a target signs with the first.",
    }),
    header: headerName
      .nullish()
      .meta({ description: "The header that contains the signature, if it is not the scheme's usual one." }),
    algorithm: z.enum(["sha1", "sha256", "sha512"]).nullish().meta({
      default: "sha256",
      description: "The hash function of the HMAC.",
    }),
    encoding: z.enum(["hex", "base64"]).nullish().meta({
      description:
        "The encoding of a `plain` or `github` signature. By default, a source accepts both, and a target sends hex.",
    }),
    tolerance_ms: z.int().min(1).nullish().meta({
      default: 300_000,
      description:
        "Reject a request whose signed timestamp differs from the current time by more than this. It does not apply to `github` and `plain`, which have no timestamp.",
    }),
  })
  .refine(hasKeys, { path: ["secret"], error: "expected base64 after whsec_" })
  .refine(({ scheme, encoding }) => encoding == null || scheme == null || scheme === "github" || scheme === "plain", {
    path: ["encoding"],
    error: "this scheme has a fixed encoding",
  });

export type SignatureConfig = z.output<typeof signatureSchema>;

/** Returns why a signature is invalid, or `undefined`. `now` is in Unix milliseconds. */
export type SignatureCheck = (
  body: Uint8Array,
  headerOf: (name: string) => string | undefined,
  now: number,
) => string | undefined;

const TOLERANCE_MS = 300_000;

const MISSING = "Missing signature";
const MALFORMED = "Malformed signature";
const TOO_OLD = "Signature is too old";
const INVALID = "Invalid signature";

/**
 * The headers in which other senders sign the body alone, as GitHub does, so that accepting them all lets no one else sign.
 * A scheme with a timestamp must be named: its signed text could be replayed as a body at any time.
 */
const BODY_SIGNATURES: readonly string[] = [
  "x-shopify-hmac-sha256",
  "x-wc-webhook-signature",
  "x-gitea-signature",
  "linear-signature",
  "typeform-signature",
  "x-signature",
];

/** Names the option for a signature header that the request has instead. */
function missingSignature(headerOf: (name: string) => string | undefined): string {
  const [name, scheme] = Object.entries(SCHEMES).find(([, { header }]) => headerOf(header) !== undefined) ?? [];
  const header = scheme?.header ?? BODY_SIGNATURES.find((one) => headerOf(one) !== undefined);
  if (header === undefined) return MISSING;
  return `${MISSING}: ${header} needs ${name ? `hmac_scheme=${name}` : `hmac_header=${header}`}`;
}

/** Creates a constant-time signature check. */
export function signatureCheck(config: SignatureConfig): SignatureCheck {
  const { scheme, options, secrets } = resolve(config);
  const tolerance = config.tolerance_ms ?? TOLERANCE_MS;
  const others = config.scheme == null && config.header == null ? BODY_SIGNATURES : [];
  return (body, headerOf, now) => {
    const header = [options.header, ...others].find((name) => headerOf(name) !== undefined);
    if (header === undefined) return config.header == null ? missingSignature(headerOf) : MISSING;
    const parsed = (header === options.header ? scheme : SCHEMES.plain).read(headerOf(header)!, headerOf, options);
    if (!parsed) return MALFORMED;
    if (parsed.seconds !== undefined && Math.abs(now - parsed.seconds * 1000) > tolerance) return TOO_OLD;
    let matches = false;
    for (const secret of secrets) {
      const expected = hmac(options, parsed.key(secret), parsed.prefix, body);
      for (const signature of parsed.signatures) matches = timingSafeEqual(signature, expected) || matches;
    }
    return matches ? undefined : INVALID;
  };
}

/** Returns what the operator can do about a result of `signatureCheck`. It never suggests a setting that `config` already has. */
export function signatureRemedy(config: SignatureConfig, problem: string): string {
  const { header, algorithm } = resolve(config).options;
  const inConfiguration = "(webhook_signature in a configuration)";

  if (problem === TOO_OLD) {
    const tolerance = config.tolerance_ms ?? TOLERANCE_MS;
    return `check the clocks of both machines, or raise hmac_tolerance_ms above ${tolerance} ${inConfiguration}`;
  }
  if (problem === INVALID) return "check the secret, and that no proxy changes the body";
  if (problem === MALFORMED)
    return `check the sender's format: this listener expects ${schemeName(config)} with ${algorithm} ${inConfiguration}`;

  // The problem itself names the option for the header that the request has.
  if (problem !== MISSING) return `set that option ${inConfiguration}`;
  if (config.scheme != null || config.header != null)
    return `check that the sender signs its requests, and that no proxy removes the header ${header}`;
  return `check that the sender signs its requests, and name its header with hmac_header=NAME ${inConfiguration}`;
}

export type Signer = (body: Uint8Array, id: string, now: number) => [name: string, value: string][];

/** Signs with the first secret. */
export function signer(config: SignatureConfig): Signer {
  const { scheme, options, secrets } = resolve(config);
  return (body, id, now) => scheme.sign(body, secrets[0]!, id, Math.floor(now / 1000), options);
}

function schemeName({ scheme, header }: SignatureConfig): keyof typeof SCHEMES {
  return scheme ?? (header == null ? "github" : "plain");
}

function resolve(config: SignatureConfig): { scheme: Scheme; options: Options; secrets: readonly string[] } {
  const scheme = SCHEMES[schemeName(config)];
  const algorithm = config.algorithm ?? "sha256";
  const usual = scheme === github && algorithm === "sha1" ? "x-hub-signature" : scheme.header;
  const options = { header: config.header?.toLowerCase() ?? usual, algorithm, encoding: config.encoding ?? undefined };
  return { scheme, options, secrets: [config.secret].flat() };
}

const DIGEST_BYTES = { sha1: 20, sha256: 32, sha512: 64 } as const;

interface Options {
  /** In lower case. */
  readonly header: string;
  readonly algorithm: keyof typeof DIGEST_BYTES;
  readonly encoding: "hex" | "base64" | undefined;
}

/**
 * A signature format; see https://docs.github.com/webhooks, https://docs.stripe.com/webhooks and standardwebhooks.com.
 */
interface Scheme {
  readonly header: string;
  /** Returns the signature headers. `seconds` is Unix time. */
  sign(body: Uint8Array, secret: string, id: string, seconds: number, options: Options): [string, string][];
  /** Parses the signature headers. Returns `undefined` if they are incomplete. */
  read(header: string, headerOf: (name: string) => string | undefined, options: Options): ParsedSignature | undefined;
}

interface ParsedSignature {
  /** The signed text that precedes the body. */
  readonly prefix: string;
  /** The signed timestamp in Unix seconds, if the scheme has one. */
  readonly seconds: number | undefined;
  /** Each has the length of a digest. */
  readonly signatures: readonly Buffer[];
  key(secret: string): Buffer;
}

const utf8 = (secret: string): Buffer => Buffer.from(secret, "utf8");

function hmac({ algorithm }: Options, key: Buffer, prefix: string, body: Uint8Array): Buffer {
  return createHmac(algorithm, key).update(prefix).update(body).digest();
}

/** Returns the digest that `text` encodes, or nothing. */
function decode(text: string, encoding: "hex" | "base64", { algorithm }: Options): Buffer[] {
  const bytes = encoding === "hex" ? Buffer.from(text, "hex") : readBase64(text);
  return bytes?.length === DIGEST_BYTES[algorithm] && (encoding !== "hex" || text.length === 2 * bytes.length)
    ? [bytes]
    : [];
}

/** The HMAC of the body. With `isLabeled`, it must follow the name of its algorithm, as in `sha256=`. */
function bodyScheme(header: string, isLabeled: boolean): Scheme {
  return {
    header,
    sign(body, secret, _id, _seconds, options) {
      const signature = hmac(options, utf8(secret), "", body).toString(options.encoding ?? "hex");
      return [[options.header, isLabeled ? `${options.algorithm}=${signature}` : signature]];
    },
    read(value, _headerOf, options) {
      const label = `${options.algorithm}=`;
      if (isLabeled && !value.startsWith(label)) return undefined;
      const text = value.startsWith(label) ? value.slice(label.length) : value;
      const encodings = options.encoding ? [options.encoding] : (["hex", "base64"] as const);
      const signatures = encodings.flatMap((encoding) => decode(text, encoding, options));
      return signatures.length > 0 ? { prefix: "", seconds: undefined, signatures, key: utf8 } : undefined;
    },
  };
}

const github = bodyScheme("x-hub-signature-256", true);

const stripe: Scheme = {
  header: "stripe-signature",
  sign(body, secret, _id, seconds, options) {
    const signature = hmac(options, utf8(secret), `${seconds}.`, body).toString("hex");
    return [[options.header, `t=${seconds},v1=${signature}`]];
  },
  read(header, _headerOf, options) {
    const parts = header.split(",").map((part) => part.trim().split("="));
    const time = parts.find(([name]) => name === "t")?.[1];
    const signatures = parts.flatMap(([name, value = ""]) => (name === "v1" ? decode(value, "hex", options) : []));
    if (time === undefined || !/^\d{1,12}$/.test(time)) return undefined;
    return { prefix: `${time}.`, seconds: Number(time), signatures, key: utf8 };
  },
};

const slack: Scheme = {
  header: "x-slack-signature",
  sign: (body, secret, _id, seconds, options) => [
    ["x-slack-request-timestamp", String(seconds)],
    [options.header, `v0=${hmac(options, utf8(secret), `v0:${seconds}:`, body).toString("hex")}`],
  ],
  read(header, headerOf, options) {
    const time = headerOf("x-slack-request-timestamp") ?? "";
    if (!/^\d{1,12}$/.test(time) || !header.startsWith("v0=")) return undefined;
    return {
      prefix: `v0:${time}:`,
      seconds: Number(time),
      signatures: decode(header.slice(3), "hex", options),
      key: utf8,
    };
  },
};

/** The value that Slack expects back when it verifies a URL, or `undefined` for an event. */
export function slackChallenge(body: Buffer): string | undefined {
  if (!body.includes('"url_verification"')) return undefined;
  const json = peekJson(body);
  const challenge = valueAt(json, "/type") === "url_verification" ? valueAt(json, "/challenge") : undefined;
  return typeof challenge === "string" ? challenge : undefined;
}

/** Creates a constant-time check of `required_headers`. */
export function headerCheck(required: Readonly<Record<string, string>>): (headers: IncomingHttpHeaders) => boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  const expected = Object.entries(required).map(([name, value]) => [name.toLowerCase(), digest(value)] as const);
  return (headers) => expected.every(([name, value]) => timingSafeEqual(digest(String(headers[name] ?? "")), value));
}

/** Standard Webhooks secrets are base64 after `whsec_`. Other secrets are used as UTF-8. An invalid one is empty, which `hasKeys` rejects. */
function standardKey(secret: string): Buffer {
  return secret.startsWith("whsec_") ? (readBase64(secret.slice(6).trim()) ?? Buffer.alloc(0)) : utf8(secret);
}

const standard: Scheme = {
  header: "webhook-signature",
  sign(body, secret, id, seconds, options) {
    const signature = hmac(options, standardKey(secret), `${id}.${seconds}.`, body).toString("base64");
    return [
      ["webhook-id", id],
      ["webhook-timestamp", String(seconds)],
      [options.header, `v1,${signature}`],
    ];
  },
  read(header, headerOf, options) {
    const id = headerOf("webhook-id");
    const time = headerOf("webhook-timestamp");
    if (id === undefined || time === undefined || !/^\d{1,12}$/.test(time)) return undefined;
    const signatures = header
      .split(" ")
      .flatMap((part) => (part.startsWith("v1,") ? decode(part.slice(3), "base64", options) : []));
    return { prefix: `${id}.${time}.`, seconds: Number(time), signatures, key: standardKey };
  },
};

const SCHEMES = { github, stripe, slack, standard, plain: bodyScheme("x-signature", false) } as const;
