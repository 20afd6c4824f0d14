import type { Diagnostic } from "@mqb/core/plugin";
import * as z from "zod";
import { errors } from "./errors.ts";

/** The `tls` block of an endpoint. Null is equivalent to an omitted field. */
export const tlsSchema = z.strictObject({
  required: z.boolean().nullish().meta({
    default: false,
    description:
      "Enable TLS. The other fields have no effect unless this or the URL scheme, such as `https://`, enables it.",
  }),
  ca_file: z
    .string()
    .min(1)
    .nullish()
    .meta({
      description:
        "PEM file of trusted certificate authorities, replacing the system's. On a listener, clients must present a certificate issued by one of them.",
      examples: ["/etc/ssl/private-ca.pem"],
    }),
  cert_file: z
    .string()
    .min(1)
    .nullish()
    .meta({
      description: "PEM file of this endpoint's certificate, followed by any intermediates. Requires key_file.",
      examples: ["/etc/ssl/mqb.pem"],
    }),
  key_file: z
    .string()
    .min(1)
    .nullish()
    .meta({
      description: "PEM file of the private key for cert_file.",
      examples: ["/etc/ssl/mqb.key"],
    }),
  cert_password: z.string().nullish().meta({ secret: true, description: "The password of an encrypted key_file." }),
  accept_invalid_certs: z.boolean().nullish().meta({
    default: false,
    description: "Skip verification of the server certificate. Insecure; for tests only.",
  }),
});

export type TlsConfig = z.input<typeof tlsSchema>;

/** Whether the endpoint connects or accepts connections. */
export type TlsRole = "client" | "listener";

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
