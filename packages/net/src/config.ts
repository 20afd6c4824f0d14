import * as z from "zod";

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
