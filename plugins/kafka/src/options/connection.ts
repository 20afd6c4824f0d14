import { SASL_MECHANISMS, type SaslMechanism } from "../client/settings.ts";
import { FIELD_OPTIONS } from "./fields.ts";
import { choice, FIELD, fixed, flag, number, type Option, type OptionTable, string } from "./option.ts";

type TlsOption = "ciphers" | "ecdhCurve" | "sigalgs" | "ca" | "cert" | "key";

/** Connection settings from librdkafka options. */
export interface ConnectionOptions {
  clientId: string;
  protocol?: "plaintext" | "ssl" | "sasl_plaintext" | "sasl_ssl";
  mechanism?: SaslMechanism;
  verifies?: boolean;
  verifiesHostname: boolean;
  /** Options of `tls.connect` that the `tls` block does not have. */
  tlsOptions: Partial<Record<TlsOption, string>>;
  connectTimeoutMs: number;
  requestTimeoutMs: number;
  family: 0 | 4 | 6;
  keepAlive: boolean;
  noDelay: boolean;
  metadataMaxAgeMs: number;
}

export function connectionDefaults(): ConnectionOptions {
  return {
    clientId: "mqb",
    verifiesHostname: true,
    tlsOptions: {},
    connectTimeoutMs: 30_000,
    requestTimeoutMs: 30_000,
    family: 0,
    keepAlive: true,
    noDelay: true,
    metadataMaxAgeMs: 300_000,
  };
}

const mechanism = choice<ConnectionOptions, SaslMechanism>(
  Object.fromEntries(SASL_MECHANISMS.map((name) => [name.toLowerCase(), name])),
  "mechanism",
);
const tlsOption = (name: TlsOption): Option<ConnectionOptions> =>
  string((options, value) => {
    if (value !== "") options.tlsOptions[name] = value;
  });
const needsPem = { rejected: "convert it to PEM files, and set `tls.ca_file`, or `tls.cert_file` and `tls.key_file`" };
const needsOpenSsl = { rejected: "TLS uses the OpenSSL of Node.js; configure that with `--openssl-config`" };
const needsExtraCa = { rejected: "add the token endpoint's authority with the variable NODE_EXTRA_CA_CERTS" };
const CUSTOM_TOKEN = "`oauth2` uses a client secret; get other tokens with `token_provider` in TypeScript";

const MIN_METADATA_AGE_MS = 1000;

export const CONNECTION_OPTIONS: OptionTable<ConnectionOptions> = {
  ...Object.fromEntries(FIELD_OPTIONS.map((name) => [name, FIELD])),
  "client.id": string("clientId"),
  "security.protocol": choice(
    { plaintext: "plaintext", ssl: "ssl", sasl_plaintext: "sasl_plaintext", sasl_ssl: "sasl_ssl" } as const,
    "protocol",
  ),
  "sasl.mechanism": mechanism,
  "sasl.mechanisms": mechanism,
  "enable.ssl.certificate.verification": flag("verifies"),
  "ssl.endpoint.identification.algorithm": choice({ https: true, none: false }, "verifiesHostname"),
  "ssl.cipher.suites": tlsOption("ciphers"),
  "ssl.curves.list": tlsOption("ecdhCurve"),
  "ssl.sigalgs.list": tlsOption("sigalgs"),
  "ssl.ca.pem": tlsOption("ca"),
  "ssl.certificate.pem": tlsOption("cert"),
  "ssl.key.pem": tlsOption("key"),
  "socket.connection.setup.timeout.ms": number(1000, 2_147_483_647, "connectTimeoutMs"),
  "socket.timeout.ms": number(10, 300_000, "requestTimeoutMs"),
  "broker.address.family": choice({ any: 0, v4: 4, v6: 6 } as const, "family"),
  "socket.keepalive.enable": flag("keepAlive"),
  "socket.nagle.disable": flag("noDelay"),
  // In librdkafka, 0 and -1 disable the refresh. New partitions would never be read, so the default stays.
  "topic.metadata.refresh.interval.ms": number(-1, 3_600_000, (options, value) => {
    if (value > 0) options.metadataMaxAgeMs = Math.max(MIN_METADATA_AGE_MS, value);
  }),
  "metadata.max.age.ms": number(1, 86_400_000, (options, value) => {
    options.metadataMaxAgeMs = Math.max(MIN_METADATA_AGE_MS, Math.min(options.metadataMaxAgeMs, value));
  }),
  // `oauth2` implies oidc.
  "sasl.oauthbearer.method": choice({ default: true, oidc: true }, () => {}),

  // Ignoring these would change who is trusted, or how the client identifies itself.
  "sasl.oauthbearer.grant.type": fixed("client_credentials", CUSTOM_TOKEN),
  "sasl.oauthbearer.metadata.authentication.type": fixed("none", CUSTOM_TOKEN),
  "enable.sasl.oauthbearer.unsecure.jwt": fixed("false", CUSTOM_TOKEN),
  "ssl.crl.location": { rejected: "revocation lists are not checked, so a revoked certificate would be accepted" },
  "ssl.certificate.verify_cb": { rejected: "certificates are verified only against `tls.ca_file`" },
  "ssl.keystore.location": needsPem,
  "ssl.truststore.location": needsPem,
  ssl_ca: needsPem,
  ssl_certificate: needsPem,
  ssl_key: needsPem,
  "ssl.providers": needsOpenSsl,
  "ssl.engine.location": needsOpenSsl,
  "https.ca.location": needsExtraCa,
  "https.ca.pem": needsExtraCa,
  "plugin.library.paths": { rejected: "plugins can change or encrypt records, and are not loaded; use a middleware" },
};
