import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { readTls, tlsFailure } from "@mqb/net";
import {
  AbortScope,
  type ClientOptions,
  type ConnectContext,
  classifyError,
  errors,
  type MqbError,
  orAborted,
} from "@mqb/sdk";
import type * as Nats from "nats";
import type { NatsConfig } from "./config.ts";
import { classify } from "./errors.ts";
import { identityCheck, parseServers, type Servers } from "./servers.ts";

const CONNECT_TIMEOUT_MS = 4000;
const PING_TIMEOUT_MS = 10_000;

/** An operation that the server's permissions do not allow. */
export interface Denial {
  readonly operation: "publish" | "subscribe";
  readonly subject: string;
}

export function permissionDenied(target: string, { operation, subject }: Denial): MqbError {
  return errors.PERMISSION_DENIED({ target, reason: `the user may not ${operation} to ${subject}` });
}

/** A connection, and the events that the client library reports only through its status iterator. */
export class NatsClient {
  readonly nats: typeof Nats;
  readonly connection: Nats.NatsConnection;
  private readonly target: string;
  private readonly failure = new AbortScope();
  private readonly denialListeners = new Set<(denial: Denial) => void>();
  private nextFlush: Promise<void> | undefined;

  constructor(nats: typeof Nats, connection: Nats.NatsConnection, { target, fail }: ConnectContext) {
    this.nats = nats;
    this.connection = connection;
    this.target = target;
    const lost = (cause: unknown): void => {
      this.failure.abort(
        classifyError(cause ?? errors.CONNECTION_LOST({ target }), target, classify, "CONNECTION_LOST"),
      );
      fail(this.failure.signal.reason);
    };
    void connection.closed().then(lost);
    void this.watchStatus();
  }

  /** Aborts with the cause when the connection ends. */
  get closed(): AbortSignal {
    return this.failure.signal;
  }

  /** The server's limit for a message, including its headers. */
  get maxPayload(): number {
    return this.connection.info?.max_payload ?? 1024 * 1024;
  }

  /** @returns A function that removes the listener. */
  onDenied(listener: (denial: Denial) => void): () => void {
    this.denialListeners.add(listener);
    return () => this.denialListeners.delete(listener);
  }

  /** Resolves when the server has processed all earlier commands and their denials have been reported. */
  flush(): Promise<void> {
    this.nextFlush ??= Promise.resolve().then(async () => {
      this.nextFlush = undefined;
      // The library never settles a flush after the connection closes.
      await orAborted(this.connection.flush(), this.closed);
      await setImmediate();
    });
    return this.nextFlush;
  }

  destroy(): void {
    // The library closes a connection only after its pending writes, which may never finish.
    this.failure.abort(errors.CLOSED({ target: this.target }));
    this.connection.close().catch(() => {});
  }

  private async watchStatus(): Promise<void> {
    for await (const { permissionContext: denied } of this.connection.status()) {
      if (!denied) continue;
      const operation = denied.operation === "publish" ? "publish" : "subscribe";
      for (const listener of this.denialListeners) listener({ operation, subject: denied.subject });
    }
  }
}

export const client: ClientOptions<NatsConfig, NatsClient> = {
  shareBy: ({ shared }) =>
    shared === false ? undefined : ["url", "username", "password", "token", "nkey_seed", "creds_file", "tls"],
  connect,
  ping: (open) => open.flush(),
  pingTimeoutMs: PING_TIMEOUT_MS,
  async close(open) {
    await open.flush();
    await open.connection.close();
  },
  destroy: (open) => open.destroy(),
};

async function connect(config: NatsConfig, context: ConnectContext): Promise<NatsClient> {
  const { baseDir, path, route, target } = context;
  const servers = parseServers(config.url);
  const tls = servers.tls ? { ...config.tls, required: true } : config.tls;
  const material = await readTls(tls, { baseDir, path: `${path}.nats.tls`, role: "client" });
  const nats = await import("nats");
  const authenticator = await createAuthenticator(nats, config, servers, context);
  const tlsOptions = material && { ...material, checkServerIdentity: identityCheck(servers.list) };
  try {
    const connection = await nats.connect({
      servers: [...servers.list],
      name: `mqb ${route}`,
      reconnect: false,
      // Otherwise the library removes two servers from its list for each failed attempt.
      maxReconnectAttempts: -1,
      timeout: CONNECT_TIMEOUT_MS,
      noAsyncTraces: true,
      ignoreClusterUpdates: true,
      ...(authenticator && { authenticator }),
      ...(tlsOptions && { tls: tlsOptions as Nats.TlsOptions }),
    });
    return new NatsClient(nats, connection, context);
  } catch (error) {
    const cause = (error as Partial<Nats.NatsError> | undefined)?.chainedError ?? error;
    const known = tlsFailure(cause, servers.list.join(","), tls);
    if (known) throw known;
    const failure = classifyError(error, target, classify, "CONNECT_FAILED");
    if (!material || tls?.cert_file || failure.kind === "config" || failure.code === errors.AUTH_FAILED.code)
      throw failure;
    // In TLS 1.3, a missing client certificate often appears only as a reset after the handshake.
    const hint = "check the address; if the server verifies clients, set tls.cert_file and tls.key_file";
    throw errors.CONNECT_FAILED({ target }, { cause, hint });
  }
}

/** Precedence: credentials file, NKey, token, user and password. Fields override credentials in the url. */
async function createAuthenticator(
  nats: typeof Nats,
  { creds_file, nkey_seed, token, username, password }: NatsConfig,
  servers: Servers,
  { baseDir, target }: ConnectContext,
): Promise<Nats.Authenticator | undefined> {
  if (creds_file != null) {
    const reason = `nats.creds_file ${creds_file} cannot be used`;
    const text = await readFile(resolve(baseDir, creds_file), "utf8").catch((cause: unknown) => {
      throw errors.INVALID_CONFIG({ target, reason }, { cause });
    });
    const authenticator = nats.credsAuthenticator(Buffer.from(`${text.replaceAll("\r\n", "\n").trim()}\n`));
    return verified(authenticator, target, `${reason}: it must contain a user JWT and its seed`);
  }
  if (nkey_seed != null) {
    const reason = "nats.nkey_seed is not a user seed, which begins with SU";
    if (!nkey_seed.trim().startsWith("SU")) throw errors.INVALID_CONFIG({ target, reason });
    return verified(nats.nkeyAuthenticator(Buffer.from(nkey_seed.trim())), target, reason);
  }
  if (token != null) return nats.tokenAuthenticator(token);
  if (username != null) return nats.usernamePasswordAuthenticator(username, password ?? "");
  if (servers.token != null) return nats.tokenAuthenticator(servers.token);
  if (servers.user != null) return nats.usernamePasswordAuthenticator(servers.user, password ?? servers.password);
  return undefined;
}

/** Signs a test nonce, so that invalid keys are a configuration error. The cause is omitted because it may quote them. */
function verified(authenticator: Nats.Authenticator, target: string, reason: string): Nats.Authenticator {
  try {
    authenticator("nonce");
    return authenticator;
  } catch {
    throw errors.INVALID_CONFIG({ target, reason });
  }
}
