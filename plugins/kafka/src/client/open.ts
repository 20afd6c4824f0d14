import { readTls, type TlsConfig } from "@mqb/net";
import type { OpenContext } from "@mqb/sdk";
import type { KafkaConfig } from "../config.ts";
import { loadDriver } from "../driver/driver.ts";
import type { ConnectionOptions } from "../options/connection.ts";
import { KafkaClient } from "./client.ts";
import { oauthBearer, usesOAuth } from "./oauth.ts";
import { type ConnectionSettings, parseBrokers } from "./settings.ts";

/** Credentials imply TLS unless `security.protocol` is set explicitly. */
export function securityOf(
  config: KafkaConfig,
  options: ConnectionOptions,
): { readonly tls: boolean; readonly sasl: boolean } {
  const { protocol } = options;
  const hasCredentials = config.username != null || usesOAuth(config);
  const sasl = protocol === undefined ? hasCredentials : protocol.startsWith("sasl_");
  const tls = protocol === undefined ? hasCredentials || config.tls?.required === true : protocol.endsWith("ssl");
  return { tls, sasl };
}

/** The effective `tls` block. */
export function tlsOf(config: KafkaConfig, options: ConnectionOptions): TlsConfig | undefined {
  if (!securityOf(config, options).tls) return undefined;
  const { verifies } = options;
  return { ...config.tls, required: true, ...(verifies === undefined ? {} : { accept_invalid_certs: !verifies }) };
}

/** Creates a client without connecting. Throws a `config` error for unusable certificate files. */
export async function createClient(
  config: KafkaConfig,
  options: ConnectionOptions,
  context: Pick<OpenContext, "baseDir" | "path" | "clock">,
): Promise<KafkaClient> {
  const tlsConfig = tlsOf(config, options);
  const location = { baseDir: context.baseDir, path: `${context.path}.kafka.tls`, role: "client" } as const;
  const [driver, material] = await Promise.all([loadDriver(), readTls(tlsConfig, location)]);
  const { sasl } = securityOf(config, options);
  const { ciphers, verifiesHostname, family } = options;
  const tls = material && {
    ...withoutContext(material, ciphers),
    ...(ciphers === undefined ? {} : { ciphers }),
    ...(verifiesHostname ? {} : { checkServerIdentity: () => undefined }),
  };
  const login = usesOAuth(config)
    ? await oauthBearer(config, options.connectTimeoutMs, context)
    : { mechanism: options.mechanism ?? "PLAIN", username: config.username ?? "", password: config.password ?? "" };
  const settings: ConnectionSettings = {
    brokers: parseBrokers(config.url)!,
    clientId: options.clientId,
    ...(tls ? { tls } : {}),
    ...(sasl ? { sasl: login } : {}),
    connectTimeoutMs: options.connectTimeoutMs,
    requestTimeoutMs: options.requestTimeoutMs,
    socket: { keepAlive: options.keepAlive, noDelay: options.noDelay, family },
    metadataMaxAgeMs: options.metadataMaxAgeMs,
  };
  return new KafkaClient({ driver, settings, tlsConfig, clock: context.clock });
}

/** A prebuilt secure context would override the cipher list. */
function withoutContext<T extends { readonly secureContext?: unknown }>(
  material: T,
  ciphers: string | undefined,
): object {
  if (ciphers === undefined) return material;
  const { secureContext: _, ...rest } = material;
  return rest;
}
