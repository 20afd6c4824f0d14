import type { MqbError } from "@mqb/core/plugin";
import type { TlsConfig } from "./config.ts";
import { errors } from "./errors.ts";

const HOSTNAME_CODES = new Set(["ERR_TLS_CERT_ALTNAME_INVALID", "HOSTNAME_MISMATCH"]);
const VALIDITY_CODES = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"]);
const TRUST_CODES = new Set([
  "CERT_CHAIN_TOO_LONG",
  "CERT_REJECTED",
  "CERT_REVOKED",
  "CERT_SIGNATURE_FAILURE",
  "CERT_UNTRUSTED",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "INVALID_CA",
  "INVALID_PURPOSE",
  "PATH_LENGTH_EXCEEDED",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);
/** OpenSSL's codes for a response in another protocol. */
const PLAINTEXT_CODES = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
  "ERR_SSL_HTTP_REQUEST",
]);
/**
 * Alerts that reject a handshake permanently. Alerts on an established connection, such as a bad record, are excluded.
 */
const ALERT =
  /^ERR_SSL_\w*ALERT_(\w*CERTIFICATE\w*|UNKNOWN_CA|HANDSHAKE_FAILURE|PROTOCOL_VERSION|ACCESS_DENIED|NO_APPLICATION_PROTOCOL|INSUFFICIENT_SECURITY|UNRECOGNIZED_NAME)$|^ERR_SSL_(UNSUPPORTED_PROTOCOL|NO_SHARED_CIPHER|SSLV3_ALERT_HANDSHAKE_FAILURE)$/;

/**
 * Converts a permanent handshake failure to a `config` error, which fails the route instead of reconnecting forever: an unknown
 * authority, a host name mismatch, an expired certificate, a rejected client certificate or a port without TLS.
 *
 * @example
 * const classify: Classifier = (error, target) => tlsFailure(error, target) ?? codeFor(error);
 *
 * @param error Its causes and aggregated errors are searched too.
 * @param target Names the server, without credentials.
 * @param tls Makes the hint more specific.
 * @returns `undefined` for any other error.
 */
export function tlsFailure(error: unknown, target: string, tls?: TlsConfig | null): MqbError | undefined {
  for (const link of errorChain(error)) {
    const code = codeOf(link);
    if (code === undefined) continue;
    const reason = reasonOf(link, code);
    if (HOSTNAME_CODES.has(code))
      return errors.HOSTNAME_MISMATCH({ target, reason: certificateNames(link) ?? reason }, { cause: error });
    if (VALIDITY_CODES.has(code)) return errors.EXPIRED({ target, reason }, { cause: error });
    if (TRUST_CODES.has(code))
      return errors.UNTRUSTED({ target, reason, ca: tls?.ca_file ?? undefined }, { cause: error });
    if (PLAINTEXT_CODES.has(code)) return errors.NOT_TLS({ target, reason }, { cause: error });
    if (ALERT.test(code))
      return errors.HANDSHAKE_REJECTED(
        { target, reason, hasClientCertificate: Boolean(tls?.cert_file) },
        { cause: error },
      );
  }
  return undefined;
}

/** Prefers OpenSSL's `reason`, because its `message` contains memory addresses and source lines. */
function reasonOf(link: object, code: string): string {
  const { reason, message } = link as { reason?: unknown; message?: unknown };
  if (typeof reason === "string" && reason !== "") return reason.replace(/\.$/, "");
  const writeReason = writeFailureReason(link);
  if (writeReason !== undefined) return writeReason;
  return typeof message === "string" && !message.includes(":error:") ? message : code;
}

function certificateNames(link: object): string | undefined {
  const { cert } = link as { cert?: { subjectaltname?: unknown } };
  return typeof cert?.subjectaltname === "string" ? `it lists ${cert.subjectaltname}` : undefined;
}

function codeOf(link: object): string | undefined {
  const writeReason = writeFailureReason(link);
  if (writeReason !== undefined) return `ERR_SSL_${writeReason.toUpperCase().replaceAll(" ", "_")}`;
  const { code } = link as { code?: unknown };
  return typeof code === "string" ? code : undefined;
}

/** A handshake that fails during a write has the code EPROTO, with OpenSSL's reason in the message. */
function writeFailureReason(link: object): string | undefined {
  const { code, message } = link as { code?: unknown; message?: unknown };
  if (code !== "EPROTO" || typeof message !== "string") return undefined;
  return /:SSL routines:[^:]*:([^:]+):/.exec(message)?.[1];
}

function* errorChain(error: unknown, seen = new Set<unknown>()): Generator<object> {
  if (typeof error !== "object" || error === null || seen.has(error)) return;
  seen.add(error);
  yield error;
  const {
    cause,
    errors: aggregated,
    originalError,
  } = error as { cause?: unknown; errors?: unknown; originalError?: unknown };
  for (const member of Array.isArray(aggregated) ? aggregated : []) yield* errorChain(member, seen);
  yield* errorChain(cause, seen);
  yield* errorChain(originalError, seen);
}
