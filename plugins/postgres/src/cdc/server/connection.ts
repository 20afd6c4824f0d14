import { type TlsConfig, tlsFailure } from "@mqb/net";
import { DEFAULT_RESPONSE_TIMEOUT_MS } from "@mqb/net/unstable";
import { errors, type MqbError, type OpenContext, onAbort, silentLogger } from "@mqb/sdk";
import type pg from "pg";
import { classify, redactError } from "../../client/classify.ts";
import { type Candidate, candidatesOf, destroyConnection, establish, tryCandidates } from "../../client/connect.ts";
import { monitorOf, startSession, watchOf } from "../../client/session.ts";
import { FORMAT_SETTINGS, READER_SETTINGS, type Settings } from "../../client/settings.ts";
import { target as targetOf } from "../../client/url.ts";
import { permissionDenied } from "./classify.ts";

const CDC_SETTINGS: Settings = {
  ...READER_SETTINGS,
  // PostgreSQL 18 reports a missing publication only as a warning.
  client_min_messages: "warning",
};

export type ConnectContext = Pick<OpenContext, "path" | "baseDir" | "signal"> &
  Partial<Pick<OpenContext, "log" | "local">>;

export interface Address {
  readonly url: string;
  readonly consume?: string | null | undefined;
  readonly tls?: TlsConfig | null | undefined;
  readonly response_timeout_ms?: number | null | undefined;
}

/** Opens a connection outside the pool. `replication` is required for streams and slots. */
export async function connect(address: Address, context: ConnectContext, replication: boolean): Promise<pg.Client> {
  const target = targetOf(address.url);
  const tls = address.tls ?? undefined;
  const candidates = await candidatesOf({ url: address.url, ...(tls && { tls }) }, context);
  const { default: driver } = await import("pg");
  // A pooler rejects startup options, and so a capture that needs sessions of its own.
  const startup = Object.entries(FORMAT_SETTINGS).map(([name, value]) => `-c ${name}=${value}`);
  const { log = silentLogger, local } = context;
  const setup = { target, timeoutMs: address.response_timeout_ms ?? DEFAULT_RESPONSE_TIMEOUT_MS, log, local };
  const attempt = async (candidate: Candidate): Promise<pg.Client> => {
    context.signal.throwIfAborted();
    const options = [candidate.config.options ?? [], startup].flat().join(" ");
    const client = new driver.Client({ ...candidate.config, options, ...(replication && { replication: "database" }) });
    const removeListener = onAbort(context.signal, () => destroyConnection(client));
    try {
      await establish(client, candidate, async () => {
        await client.connect();
        // The log has the changes of all rows, so the rows that they follow must be complete too.
        const overrides = { ...candidate.overrides, ...(address.consume !== "snapshot" && { row_security: "off" }) };
        await startSession(client, { ...candidate, overrides }, monitorOf(driver.Client, candidate, setup), {
          settings: CDC_SETTINGS,
          isReplication: replication,
        });
      });
      return client;
    } finally {
      removeListener();
    }
  };
  const explain = (error: unknown): MqbError => {
    context.signal.throwIfAborted();
    const { code } = error as { readonly code?: unknown };
    const { reason, cause } = redactError(error);
    if (replication && code === "42501") return permissionDenied(target, reason, cause);
    if (replication && code === "53300") {
      const hint = "raise max_wal_senders or max_connections, or close unused connections";
      return errors.UNAVAILABLE(
        { target, reason: `it accepts no more replication connections: ${reason}` },
        { cause, hint },
      );
    }
    return tlsFailure(error, target, tls) ?? classify(error, target);
  };
  return tryCandidates(candidates, target, attempt, explain);
}

/** Closes the connection gracefully, or destroys it after a timeout. */
export async function disconnect(client: pg.Client): Promise<void> {
  watchOf(client)?.closing();
  await client.end().catch(() => {});
}
