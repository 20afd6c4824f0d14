import type { Diagnostic } from "@mqb/core/plugin";
import type { TlsConfig, TlsRole } from "./config.ts";
import { errors } from "./errors.ts";

/**
 * Validates a `tls` block without reading files. `path` locates the block in the endpoint's configuration. The linter
 * reports unused blocks and disabled verification for all endpoints.
 */
export function checkTls(
  tls: TlsConfig | null | undefined,
  path: readonly (string | number)[],
  role: TlsRole,
): readonly Diagnostic[] {
  const missing = missingIdentityField(tls, role);
  if (missing === undefined) return [];
  const { code, message } = errors.IDENTITY({ field: `tls.${missing.of}`, missing: `tls.${missing.needs}` });
  return [{ level: "error", path: [...path, missing.of], code, message, hint: missing.hint }];
}

interface Missing {
  readonly of: keyof TlsConfig;
  readonly needs: keyof TlsConfig;
  readonly hint: string;
}

/** Finds a certificate without its key, or the reverse. A TLS listener needs both. */
export function missingIdentityField(tls: TlsConfig | null | undefined, role: TlsRole): Missing | undefined {
  if (!tls) return undefined;
  if (tls.key_file && !tls.cert_file)
    return { of: "key_file", needs: "cert_file", hint: "set cert_file to the key's certificate" };
  if (tls.cert_file && !tls.key_file)
    return { of: "cert_file", needs: "key_file", hint: "set key_file to the certificate's private key" };
  if (role === "listener" && tls.required && !tls.cert_file) {
    return {
      of: "required",
      needs: "cert_file",
      hint: "set cert_file and key_file to the listener's certificate and key",
    };
  }
  return undefined;
}
