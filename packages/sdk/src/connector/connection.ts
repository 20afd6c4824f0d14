import { createHash } from "node:crypto";
import { isMqbError, MqbError, type OpenContext, orAborted, type Shared } from "@mqb/core/plugin";
import { bestEffort, once } from "../async.ts";
import type { ProbeContext } from "../commands/probe.ts";
import { type Classifier, classifyError, errors } from "../errors.ts";
import { startPings } from "./ping.ts";
import type { ClientOptions, Connect, Connection, ConnectorContext } from "./types.ts";

/** The limit for each step of closing. The route waits two seconds for an endpoint and its client together. */
export const CLOSE_STEP_MS = 900;

/** The parts of a connector that manage its client. */
export interface ClientDefinition<Config, Client> {
  /** The endpoint's configuration key. */
  readonly name: string;
  /** Names the server and the queue, topic or table for errors and status. Must not include credentials. */
  target(config: Config, context: Pick<OpenContext, "route">): string;
  readonly client: ClientOptions<Config, Client>;
  readonly classify?: Classifier;
}

interface ManagedClient<Client> {
  readonly client: Client;
  /** That of the endpoint that connected the client, which its failure names. */
  readonly target: string;
  readonly state: { failure?: MqbError };
  readonly listeners: Set<(error: MqbError) => void>;
  readonly close: () => Promise<void>;
}

const EVICTING_CODES = new Set([errors.CONNECTION_LOST.code, errors.CONNECT_FAILED.code, errors.TIMEOUT.code]);

/** Connects a private client. */
export async function connectClient<Config, Client>(
  definition: ClientDefinition<Config, Client>,
  config: Config,
  context: ProbeContext,
  onFailure?: () => void,
): Promise<ManagedClient<Client>> {
  const { client: options, classify } = definition;
  const target = definition.target(config, context);
  const state: ManagedClient<Client>["state"] = {};
  const listeners: ManagedClient<Client>["listeners"] = new Set();
  const fail = (error: unknown): void => {
    if (state.failure) return;
    state.failure = classifyError(error, target, classify, "CONNECTION_LOST");
    onFailure?.();
    for (const listener of listeners) listener(state.failure);
  };
  let stopPings: (() => void) | undefined;
  let isSilent = false;
  const close = async (client: Client): Promise<void> => {
    stopPings?.();
    if (isSilent && options.destroy) return options.destroy(client);
    if (!(await bestEffort(context.clock, CLOSE_STEP_MS, () => options.close(client)))) options.destroy?.(client);
  };
  const connecting = (async () => await options.connect(config, { ...context, target, fail }))();
  try {
    const client = await orAborted(connecting, context.signal);
    if (options.ping) {
      const settings = { clock: context.clock, target, timeoutMs: options.pingTimeoutMs };
      stopPings = startPings(
        async () => await options.ping!(client),
        settings,
        (error) => {
          isSilent = true;
          fail(error);
        },
      );
    }
    return { client, target, state, listeners, close: once(() => close(client)) };
  } catch (error) {
    connecting.then(close).catch(() => {});
    context.signal.throwIfAborted();
    throw classifyError(error, target, classify, "CONNECT_FAILED");
  }
}

/**
 * Acquires the shared or private client of an endpoint. `defineConnector` calls it; use it directly to open an adapter
 * from an endpoint that is defined without `defineConnector`.
 */
export async function acquireClient<Config, Client>(
  definition: ClientDefinition<Config, Client>,
  config: Config,
  context: OpenContext,
): Promise<Connection<Config, Client>> {
  const { shareBy } = definition.client;
  const fields = typeof shareBy === "function" ? shareBy(config, context) : shareBy;
  const target = definition.target(config, context);
  let shared: Shared<ManagedClient<Client>>;
  let evict = (): void => {};
  if (fields) {
    // Hashed because the fields include credentials, and keys appear in leak reports.
    const settings = JSON.stringify(fields.map((field) => config[field] ?? null));
    const key = `${definition.name} ${createHash("sha256").update(settings).digest("hex")}`;
    // Current holders keep a failed client until they close, so eviction changes the key.
    const cache = context.local(key, () => ({ generation: 0, connecting: target }));
    const { generation } = cache;
    evict = () => {
      if (cache.generation === generation) cache.generation += 1;
    };
    const create = () => {
      cache.connecting = target;
      return connectClient(definition, config, context, evict);
    };
    try {
      shared = await context.share(`${key} ${generation}`, create, (managed) => managed.close());
    } catch (error) {
      throw isMqbError(error) ? withTarget(error, cache.connecting, target) : error;
    }
  } else {
    const value = await connectClient(definition, config, context);
    shared = { value, release: value.close };
  }
  const { client, state, listeners } = shared.value;
  const ownFailure = (failure: MqbError): MqbError => withTarget(failure, shared.value.target, target);
  const registered: ((error: MqbError) => void)[] = [];
  return {
    config,
    client,
    target,
    classify(error) {
      const classified = classifyError(error, target, definition.classify);
      if (EVICTING_CODES.has(classified.code)) evict();
      return classified === state.failure ? ownFailure(classified) : classified;
    },
    onFailure(listener) {
      if (state.failure) return listener(ownFailure(state.failure));
      const notify = (failure: MqbError): void => listener(ownFailure(failure));
      listeners.add(notify);
      registered.push(notify);
    },
    release() {
      for (const listener of registered) listeners.delete(listener);
      return shared.release();
    },
  };
}

/** The failure of a shared client names the endpoint that connected it. Each of the others reports its own target. */
function withTarget(error: MqbError, connecting: string, own: string): MqbError {
  if (connecting === own || !error.message.includes(connecting)) return error;
  const message = error.message.replace(connecting, () => own);
  // The spread copies the hint and the other options.
  return new MqbError(error.code, error.kind, message, { ...error, cause: error.cause });
}

/**
 * Connects and calls `open`, for a hand-written `Source` or `Sink` that must query the server first, such as to choose an adapter.
 * After a success, the caller must release the connection or pass it on.
 *
 * @example
 * async open(config, context, connect) {
 *   const connected = once(connect);
 *   const isLog = await openWith(connected, context, ({ client }) => client.isLog(config.queue), () => {});
 *   return await (isLog ? logSource : queueSource).open(config, context, connected);
 * }
 *
 * @param discard Closes a result that `open` returns after `context.signal` has aborted.
 * @throws The classified error of `connect` or `open`, or the signal's reason. The connection is then released.
 */
export async function openWith<Config, Client, T>(
  connect: Connect<Config, Client>,
  context: OpenContext,
  open: (context: ConnectorContext<Config, Client>, connection: Connection<Config, Client>) => Promise<T>,
  discard: (opened: T) => unknown,
): Promise<T> {
  const connection = await connect();
  const { config, client, target } = connection;
  const opening = open({ ...context, config, client, target }, connection);
  try {
    return await orAborted(opening, context.signal);
  } catch (error) {
    opening.then(discard).catch(() => {});
    const classified = connection.classify(error);
    await connection.release();
    context.signal.throwIfAborted();
    throw classified;
  }
}
