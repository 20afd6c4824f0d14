import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { readTls, requiresTls, tlsFailure } from "@mqb/net";
import {
  AbortScope,
  type ClientOptions,
  type ConnectContext,
  classifyError,
  codeOf,
  describeError,
  errors,
  type MqbError,
  orAborted,
} from "@mqb/sdk";
import type * as Nats from "nats";
import { AnnouncedNodes } from "./cluster.ts";
import { CONNECTION_FIELDS, DEFAULTS, type NatsConfig } from "./config.ts";
import { classify, type Denial, toDenial } from "./errors.ts";
import { installFrameReader } from "./frame-reader.ts";
import { announcedIdentityCheck, identityCheck, parseServers, type Servers } from "./servers.ts";

const CONNECT_TIMEOUT_MS = 4000;
const PING_TIMEOUT_MS = 10_000;
const UNREACHABLE_CODES = new Set<unknown>(["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "EHOSTUNREACH", "ENETUNREACH"]);
const MAX_CLAIMED_SUBJECTS = 10_000;

type IdentityCheck = ReturnType<typeof identityCheck>;
/** Returns whether the denial concerns the listener's endpoint. */
type DenialListener = (denial: Denial) => boolean;

/** A connection, and the events that the client library reports only through its status iterator. */
export class NatsClient {
  readonly nats: typeof Nats;
  readonly connection: Nats.NatsConnection;
  readonly inboxPrefix: string;
  /** The configured JetStream domain, unless it is the server's own. */
  readonly remoteDomain: string | undefined;
  /** The prefix of JetStream requests. */
  readonly apiPrefix: string;
  private readonly target: string;
  private readonly announced: AnnouncedNodes;
  private readonly failure = new AbortScope();
  private readonly denialListeners = new Set<DenialListener>();
  private readonly claimedSubjects = new Set<string>();
  private nextFlush: Promise<void> | undefined;

  constructor(
    nats: typeof Nats,
    connection: Nats.NatsConnection,
    announced: AnnouncedNodes,
    { inbox_prefix, domain }: NatsConfig,
    { target, fail }: ConnectContext,
  ) {
    this.nats = nats;
    this.connection = connection;
    this.inboxPrefix = inbox_prefix ?? DEFAULTS.inboxPrefix;
    // A server removes its own domain from a request first, so a denial would name a subject that nothing waits for.
    this.remoteDomain = domain == null || domain === this.serverDomain ? undefined : domain;
    this.apiPrefix = this.remoteDomain === undefined ? "$JS.API" : `$JS.${domain}.API`;
    this.announced = announced;
    announced.update(connection.info);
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

  /** The JetStream domain of the connected server. */
  get serverDomain(): string | undefined {
    return (this.connection.info as { readonly domain?: string } | undefined)?.domain;
  }

  createInbox(): string {
    return this.nats.createInbox(this.inboxPrefix);
  }

  /** Checks the connection, and remembers the current nodes of the cluster. */
  async ping(): Promise<void> {
    await this.flush();
    this.announced.update(this.connection.info);
  }

  /**
   * Whether a denied subject is known to belong to one of the connection's endpoints. It is not if the server has mapped the
   * published subject to another one.
   */
  isClaimed(subject: string): boolean {
    return (
      this.claimedSubjects.has(subject) || subject.startsWith("$JS.") || subject.startsWith(`${this.inboxPrefix}.`)
    );
  }

  /** @returns A function that removes the listener. */
  onDenied(listener: DenialListener): () => void {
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
      const denial = toDenial(denied);
      if (this.claimedSubjects.size >= MAX_CLAIMED_SUBJECTS) this.claimedSubjects.clear();
      for (const listener of this.denialListeners) if (listener(denial)) this.claimedSubjects.add(denial.subject);
    }
  }
}

export const client: ClientOptions<NatsConfig, NatsClient> = {
  shareBy: ({ shared }) => (shared === false ? undefined : CONNECTION_FIELDS),
  connect,
  ping: (open) => open.ping(),
  pingTimeoutMs: PING_TIMEOUT_MS,
  async close(open) {
    await open.flush();
    await open.connection.close();
  },
  destroy: (open) => open.destroy(),
};

/** Connects to a server of the url, or else to a node that their cluster announced to an earlier connection. */
async function connect(config: NatsConfig, context: ConnectContext): Promise<NatsClient> {
  const { baseDir, log, path, route, target } = context;
  const servers = parseServers(config.url);
  const tls = servers.tls || config.tls_first ? { ...config.tls, required: true } : config.tls;
  const material = await readTls(tls, { baseDir, path: `${path}.nats.tls`, role: "client" });
  const nats = await import("nats");
  const authenticator = await createAuthenticator(nats, config, servers, context);
  const announced =
    context.local?.(`nats nodes ${servers.list.join()}`, () => new AnnouncedNodes()) ?? new AnnouncedNodes();

  function dial(list: readonly string[], checkServerIdentity: IdentityCheck | undefined): Promise<Nats.NatsConnection> {
    const options: Nats.ConnectionOptions = {
      servers: [...list],
      name: `mqb ${route}`,
      inboxPrefix: config.inbox_prefix ?? DEFAULTS.inboxPrefix,
      reconnect: false,
      // Otherwise the library removes two servers from its list for each failed attempt.
      maxReconnectAttempts: -1,
      timeout: CONNECT_TIMEOUT_MS,
      noAsyncTraces: true,
      // After a rejected login, the library would try the announced nodes and report the error of the last one.
      ignoreClusterUpdates: true,
    };
    if (authenticator) options.authenticator = authenticator;
    if (checkServerIdentity)
      options.tls = { ...material, checkServerIdentity, handshakeFirst: config.tls_first === true } as Nats.TlsOptions;
    return nats.connect(options);
  }

  function dialAnnounced(node: string): Promise<Nats.NatsConnection> {
    const check = announcedIdentityCheck(servers.list, node, material !== undefined && tls?.ca_file != null);
    return dial([node], material || announced.usesTls ? check : undefined);
  }

  const connection = await dial(servers.list, material && identityCheck(servers.list)).catch(async (error: unknown) => {
    const failure = connectFailure(error, target, servers, { ...config, tls });
    const nodes = announced.addresses.filter((address) => !servers.list.includes(address));
    if (nodes.length === 0 || failure.kind === "config" || failure.code === errors.AUTH_FAILED.code) throw failure;

    const other = await announced.connect(nodes, dialAnnounced).catch((all: AggregateError) => {
      log.warn(`cannot connect to the announced NATS nodes ${nodes.join(", ")}: ${describeError(all.errors[0])}`);
      throw failure;
    });
    log.info(
      `cannot connect to ${servers.list.join(",")}, so connected to the announced NATS node ${other.getServer()}`,
    );
    return other;
  });
  installFrameReader(connection);
  return new NatsClient(nats, connection, announced, config, context);
}

function connectFailure(error: unknown, target: string, servers: Servers, { tls, tls_first }: NatsConfig): MqbError {
  const cause = (error as Partial<Nats.NatsError> | undefined)?.chainedError ?? error;
  const known = tlsFailure(cause, servers.list.join(","), tls);
  if (tls_first && known?.code === "MQB_TLS_NOT_TLS")
    return errors.INVALID_CONFIG(
      { target, reason: "the server does not start with a TLS handshake" },
      { hint: "remove tls_first, or set handshake_first on the server" },
    );
  if (known) return known;

  const failure = classifyError(error, target, classify, "CONNECT_FAILED");
  if (failure.kind === "config" || failure.code === errors.AUTH_FAILED.code) return failure;

  const hints = ["check the address"];
  // Such a server sends no greeting, and closes the connection at its handshake timeout.
  if (!tls_first && !UNREACHABLE_CODES.has(codeOf(cause)))
    hints.push("if the server expects the TLS handshake first (handshake_first), set tls_first: true");
  // In TLS 1.3, a missing client certificate often appears only as a reset after the handshake.
  if (requiresTls(tls) && !tls?.cert_file)
    hints.push("if the server verifies clients, set tls.cert_file and tls.key_file");
  if (hints.length === 1) return failure;

  const create = failure.code === errors.TIMEOUT.code ? errors.TIMEOUT : errors.CONNECT_FAILED;
  return create({ target }, { cause, hint: hints.join("; ") });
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
