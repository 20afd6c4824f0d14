import type { Address } from "@mqb/net";
import type { Mechanism } from "kafkajs";

/** How to connect to brokers. */
export interface ConnectionSettings {
  readonly brokers: readonly Address[];
  readonly clientId: string;
  /** Options for `tls.connect`. */
  readonly tls?: object;
  readonly sasl?:
    | Mechanism
    | { readonly mechanism: SaslMechanism; readonly username: string; readonly password: string };
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly socket: { readonly keepAlive: boolean; readonly noDelay: boolean; readonly family: 0 | 4 | 6 };
  readonly metadataMaxAgeMs: number;
}

export const SASL_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"] as const;
export type SaslMechanism = (typeof SASL_MECHANISMS)[number];

const DEFAULT_PORT = 9092;

/** Parses a list such as `a:9092, b`. Returns undefined if it is invalid. */
export function parseBrokers(text: string): Address[] | undefined {
  const parts = text.split(",").map((part) => part.trim().replace(/^kafka:\/\//i, ""));
  const addresses: Address[] = [];
  for (const part of parts) {
    const found = /^(?:\[([0-9a-f:.%]+)\]|([^\s:/@[\]]+))(?::(\d{1,5}))?$/i.exec(part);
    const port = Number(found?.[3] ?? DEFAULT_PORT);
    if (!found || port < 1 || port > 65_535) return undefined;
    addresses.push({ host: (found[1] ?? found[2])!, port });
  }
  return addresses;
}
