import type { Target } from "@mqb/net/http-client";
import { configuredValue, type Logger, type Metadata } from "@mqb/sdk";
import type { HttpConfig } from "../config.ts";
import { METHOD, METHOD_HEADERS, PATH, PATH_HEADERS, QUERY } from "../wire/headers.ts";
import { hasLogin, isConfiguredCredential } from "./credentials.ts";

/** The metadata that chooses what a request does. */
const ORDERS = [METHOD, PATH, QUERY, ...METHOD_HEADERS, ...PATH_HEADERS];

const METHOD_KEYS: ReadonlySet<string> = new Set([METHOD, ...METHOD_HEADERS].map(canonicalName));
const ORDER_KEYS: ReadonlySet<string> = new Set(ORDERS.map(canonicalName));
/** Matches every spelling of an order. Most messages have none, and one test is faster than `canonicalName`. */
const ORDER_NAME = new RegExp(`^(?:${[...ORDER_KEYS].join("|").replaceAll("-", "[-_]")})$`, "i");

/** Whether a metadata key chooses the method, path or query of a request. */
export function isOrder(key: string): boolean {
  return ORDER_NAME.test(key);
}

/** CGI and its descendants give `x_a` and `X-A` the same name. */
export function canonicalName(name: string): string {
  return name.toLowerCase().replaceAll("_", "-");
}

/**
 * Decides which parts of a request the sender of its message may choose. A configured path or query also fixes the
 * method, because such a URL may itself be a credential, as that of a chat webhook is.
 */
export class OverridePolicy {
  private readonly allowsAll: boolean;
  private readonly fixesAll: boolean;
  private readonly fixesMethod: boolean;
  private readonly log: Logger;
  private hasLogged = false;

  constructor(config: HttpConfig, target: Target, log: Logger) {
    this.allowsAll = config.allow_override;
    const hasHeaders = Object.keys(config.custom_headers ?? {}).length > 0;
    this.fixesAll = target.path !== "/" || hasHeaders || hasLogin(config, target);
    this.fixesMethod = config.method != null;
    this.log = log;
  }

  /** Returns the metadata without the orders that its sender may not give. */
  apply(metadata: Metadata): Metadata {
    let allowed: Map<string, string> | undefined;
    for (const key of metadata.keys()) {
      if (!isOrder(key) || configuredValue(metadata, key) !== undefined) continue;
      if (!this.fixedKeys(metadata)?.has(canonicalName(key))) continue;
      allowed ??= new Map(metadata);
      allowed.delete(key);
    }
    if (allowed && !this.hasLogged) {
      this.hasLogged = true;
      this.log.info(
        "the http output ignores the method, path or query that senders choose; allow_override forwards them",
      );
    }
    return allowed ?? metadata;
  }

  private fixedKeys(metadata: Metadata): ReadonlySet<string> | undefined {
    if (this.allowsAll) return undefined;
    const isConfigured = (key: string): boolean => configuredValue(metadata, key) !== undefined;
    if (this.fixesAll || isConfigured(PATH) || isConfigured(QUERY)) return ORDER_KEYS;
    for (const key of metadata.keys()) {
      // A `cookie_jar` exists to share its session among the requests of senders.
      if (isConfiguredCredential(metadata, key) && !/cookie/i.test(key)) return ORDER_KEYS;
    }
    return this.fixesMethod || isConfigured(METHOD) ? METHOD_KEYS : undefined;
  }
}
