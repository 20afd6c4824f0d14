import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { KafkaOptions } from "../src/index.ts";
import { CA_FILE, MTLS_URL, PASSWORD, SASL_TLS_URL, SASL_URL, TLS_URL, USER } from "./server.ts";

export const login = { username: USER, password: PASSWORD };
export const trustedTls = { required: true, ca_file: CA_FILE };
/** The server's certificate is also valid for clients. */
export const identity = {
  cert_file: join(dirname(CA_FILE), "server.pem"),
  key_file: join(dirname(CA_FILE), "server.key"),
};
export const saslPlaintext = [["security.protocol", "sasl_plaintext"]] as [string, string][];

/** The files are missing if the server has never run, in which case the tests are skipped. */
const pemOf = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");

/** The authentication settings that the server accepts. */
export const LOGINS: Readonly<Record<string, Partial<KafkaOptions>>> = {
  "PLAIN without TLS": { url: SASL_URL, ...login, producer_options: saslPlaintext },
  "SCRAM-SHA-256": {
    url: SASL_URL,
    ...login,
    producer_options: [...saslPlaintext, ["sasl.mechanism", "SCRAM-SHA-256"]],
  },
  "SCRAM-SHA-512": {
    url: SASL_URL,
    ...login,
    producer_options: [...saslPlaintext, ["sasl.mechanisms", "SCRAM-SHA-512"]],
  },
  "PLAIN over TLS, which a user name implies": { url: SASL_TLS_URL, ...login, tls: { ca_file: CA_FILE } },
  "TLS with an authority": { url: TLS_URL, tls: trustedTls },
  "TLS without verification": { url: TLS_URL, tls: { required: true, accept_invalid_certs: true } },
  "TLS with a list of ciphers": {
    url: TLS_URL,
    tls: trustedTls,
    producer_options: [["ssl.cipher.suites", "ECDHE-ECDSA-AES256-GCM-SHA384:TLS_AES_256_GCM_SHA384"]],
  },
  "a client certificate as PEM values": {
    url: MTLS_URL,
    producer_options: [
      ["security.protocol", "ssl"],
      ["ssl.ca.pem", pemOf(CA_FILE)],
      ["ssl.certificate.pem", pemOf(identity.cert_file)],
      ["ssl.key.pem", pemOf(identity.key_file)],
    ],
  },
  "a client certificate": { url: MTLS_URL, tls: { ...trustedTls, ...identity } },
};
