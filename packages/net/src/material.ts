import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";
import { missingIdentityField, plainUrlError, requiresTls, type TlsConfig, type TlsRole } from "./config.ts";
import { errors } from "./errors.ts";
import { systemAuthorities } from "./system-authorities.ts";

/** AEAD suites with forward secrecy, as in Mozilla's intermediate profile. All suites of TLS 1.3 qualify. */
const LISTENER_SUITES = { ciphers: "ECDHE+AESGCM:ECDHE+CHACHA20", minVersion: "TLSv1.2" } as const;

/** The location and role of a `tls` block. */
export interface TlsLocation {
  /** The directory that relative paths are resolved against. */
  readonly baseDir: string;
  /** The config path for errors, such as `output.kafka.tls`. */
  readonly path: string;
  /** Whether the endpoint connects or accepts connections. */
  readonly role: TlsRole;
}

/**
 * Options for `node:tls` and the client libraries that forward them. Strings are PEM. For a client, `secureContext`
 * contains the same material, ready for reuse across connections.
 */
export interface TlsMaterial {
  /** The trusted authorities: those of `ca_file`, or for a client by default the system's. */
  readonly ca?: string | string[];
  /** The content of `cert_file`. */
  readonly cert?: string;
  /** The content of `key_file`. */
  readonly key?: string;
  /** The value of `cert_password`. */
  readonly passphrase?: string;
  /** Whether to verify the peer: for a client unless `accept_invalid_certs` is set, and for a listener if it has `ca_file`. */
  readonly rejectUnauthorized: boolean;
  /** Set for a listener with `ca_file`, which requires client certificates. */
  readonly requestCert?: true;
  /** Set for a listener. */
  readonly ciphers?: string;
  /** Set for a listener. */
  readonly minVersion?: "TLSv1.2";
  /** Set for a client. */
  readonly secureContext?: SecureContext;
}

/**
 * Reads and validates the files of a `tls` block. Call it on every connect, so that a renewed certificate is used. If the URL's
 * scheme implies TLS, pass `{ ...config.tls, required: true }`.
 *
 * @example
 * const material = await readTls(config.tls, { baseDir: context.baseDir, path: `${context.path}.tls`, role: "client" });
 * const socket = material ? tls.connect({ host, port, ...material }) : net.connect({ host, port });
 *
 * @returns `undefined` unless the block turns TLS on. See `requiresTls`.
 * @throws A `config` error that names the field and the file, if a file is unreadable or invalid, or the key does not match.
 */
export async function readTls(
  tls: TlsConfig | null | undefined,
  location: TlsLocation,
): Promise<TlsMaterial | undefined> {
  if (!tls || !requiresTls(tls)) return undefined;
  const missing = missingIdentityField(tls, location.role);
  if (missing) {
    throw errors.IDENTITY({ field: `${location.path}.${missing.of}`, missing: missing.needs }, { hint: missing.hint });
  }
  const ca = await authorities(tls, location);
  const identity = await readIdentity(tls, location);
  if (location.role === "listener") {
    return {
      ...identity,
      ...LISTENER_SUITES,
      ...(ca && { ca, requestCert: true }),
      rejectUnauthorized: ca !== undefined,
    };
  }
  // Loading the system's authorities takes about 100 ms, so skip it if nothing is verified.
  const trusted = ca ?? (tls.accept_invalid_certs === true ? undefined : await systemAuthorities());
  const material = { ...identity, ...(trusted && { ca: trusted }) };
  const secureContext = createSecureContext(material);
  return { ...material, rejectUnauthorized: tls.accept_invalid_certs !== true, secureContext };
}

/**
 * Reads the block for a server whose scheme decides whether TLS is used.
 * @throws A `config` error for an `http:` origin if the block turns TLS on.
 */
export async function readOriginTls(
  tls: TlsConfig | null | undefined,
  { origin, protocol, host }: URL,
  location: TlsLocation,
): Promise<TlsMaterial | undefined> {
  const plain = plainUrlError(tls, origin, `the URL of ${host}`);
  if (plain) throw plain;
  return await readTls({ ...tls, required: protocol === "https:" }, location);
}

async function authorities(tls: TlsConfig, location: TlsLocation): Promise<string | undefined> {
  if (!tls.ca_file) return undefined;
  const text = await read(location, "ca_file", tls.ca_file);
  if (certificateIn(text) === undefined) {
    throw errors.NOT_PEM({ field: `${location.path}.ca_file`, file: tls.ca_file, expected: "certificate" });
  }
  return text;
}

async function readIdentity(
  tls: TlsConfig,
  location: TlsLocation,
): Promise<Pick<TlsMaterial, "cert" | "key" | "passphrase">> {
  if (!tls.cert_file || !tls.key_file) return {};
  const [cert, key] = await Promise.all([
    read(location, "cert_file", tls.cert_file),
    read(location, "key_file", tls.key_file),
  ]);
  const certificate = certificateIn(cert);
  if (certificate === undefined) {
    throw errors.NOT_PEM({ field: `${location.path}.cert_file`, file: tls.cert_file, expected: "certificate" });
  }
  const field = `${location.path}.key_file`;
  if (!certificate.checkPrivateKey(openKey(key, tls, field))) {
    throw errors.KEY_MISMATCH({ field, file: tls.key_file, certificate: tls.cert_file });
  }
  return { cert, key, ...(tls.cert_password && { passphrase: tls.cert_password }) };
}

/** Distinguishes a wrong password from a file that is not a key. */
function openKey(key: string, tls: TlsConfig, field: string): KeyObject {
  const file = tls.key_file ?? "";
  const isEncrypted = /ENCRYPTED/.test(key);
  try {
    return createPrivateKey({ key, ...(tls.cert_password && { passphrase: tls.cert_password }) });
  } catch {
    if (isEncrypted) throw errors.KEY_PASSWORD({ field, file, hasPassword: Boolean(tls.cert_password) });
    throw errors.NOT_PEM({ field, file, expected: "private key" });
  }
}

async function read(location: TlsLocation, field: keyof TlsConfig, file: string): Promise<string> {
  try {
    // OpenSSL skips a byte-order mark and the text around the PEM blocks, which need not be valid UTF-8.
    return await readFile(resolve(location.baseDir, file), "utf8");
  } catch (cause) {
    const reason = (cause as Error).message.replace(/, \w+ '.*'$|, \w+$/, "");
    throw errors.FILE({ field: `${location.path}.${field}`, file, reason }, { cause });
  }
}

function certificateIn(text: string): X509Certificate | undefined {
  try {
    return text.includes("-----BEGIN") ? new X509Certificate(text) : undefined;
  } catch {
    return undefined;
  }
}
