import { DEFAULT_RESPONSE_TIMEOUT_MS, type TlsConfig, tlsFailure } from "@mqb/net";
import { errors, type MqbError, type OpenContext, onAbort, silentLogger } from "@mqb/sdk";
import type pg from "pg";
import { classify, redactError } from "../../client/classify.ts";
import {
  type Candidate,
  candidatesOf,
  destroyConnection,
  establish,
  SESSION_SETTINGS,
  tryCandidates,
} from "../../client/connect.ts";
import { monitorOf, startSession, watchOf } from "../../client/session.ts";
import { target as targetOf } from "../../client/url.ts";
import { permissionDenied } from "./classify.ts";

export const CDC_SETTINGS: Readonly<Record<string, string>> = {
  ...SESSION_SETTINGS,
  // A slow sink must not end a snapshot.
  statement_timeout: "0",
  idle_in_transaction_session_timeout: "0",
  // Fail instead of omitting the rows that a policy hides.
  row_security: "off",
  // PostgreSQL 18 reports a missing publication only as a warning.
  client_min_messages: "warning",
};

export type ConnectContext = Pick<OpenContext, "path" | "baseDir" | "signal"> &
  Partial<Pick<OpenContext, "log" | "local">>;

export interface Address {
  readonly url: string;
  readonly tls?: TlsConfig | null | undefined;
  readonly response_timeout_ms?: number | null | undefined;
}

/** Opens a connection outside the pool. `replication` is required for streams and slots. */
export async function connect(address: Address, context: ConnectContext, replication: boolean): Promise<pg.Client> {
  const target = targetOf(address.url);
  const tls = address.tls ?? undefined;
  const candidates = await candidatesOf({ url: address.url, ...(tls && { tls }) }, context);
  const { default: driver } = await import("pg");
  const settings = Object.entries(CDC_SETTINGS).map(([name, value]) => `-c ${name}=${value}`);
  const { log = silentLogger, local } = context;
  const setup = { target, timeoutMs: address.response_timeout_ms ?? DEFAULT_RESPONSE_TIMEOUT_MS, log, local };
  const attempt = async (candidate: Candidate): Promise<pg.Client> => {
    context.signal.throwIfAborted();
    const options = [candidate.config.options ?? [], settings].flat().join(" ");
    const client = new driver.Client({ ...candidate.config, options, ...(replication && { replication: "database" }) });
    const removeListener = onAbort(context.signal, () => destroyConnection(client));
    try {
      await establish(client, candidate, async () => {
        await client.connect();
        await startSession(client, candidate, monitorOf(driver.Client, candidate, setup), replication);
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
