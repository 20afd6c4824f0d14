import { createHash, randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { hostname } from "node:os";
import type { ConnectContext } from "@mqb/sdk";
import {
  COPY_ROUTE,
  type Config,
  derivesReplicaId,
  leavesSubscription,
  MAX_SESSION_EXPIRY,
  qosOf,
  topicOf,
} from "./config.ts";

/** For a session that may be abandoned, or that queues nothing. */
const SHORT_EXPIRY_SECONDS = 3600;
/** Keeps a derived id within the 128 characters that hosted brokers allow. */
const MAX_HOST_LENGTH = 40;

/** The identity of a connection at the broker. */
export interface Session {
  readonly clientId: string;
  readonly clean: boolean;
  readonly expirySeconds: number;
  /** Lets another replica on this machine use the id. Idempotent. */
  release(): void;
}

/** Chooses the client id. A broker disconnects a client when another one connects with its id. */
export async function openSession(config: Config, context: ConnectContext): Promise<Session> {
  const { client_id: configuredId, session_expiry_interval: configuredExpiry } = config;
  const release = (): void => {};
  // An expired session takes its queued messages with it, so one that waits for its route never expires.
  const waitsForRoute = context.side === "input" && config.qos !== 0 && !leavesSubscription(config, context);
  const defaultExpiry = waitsForRoute ? MAX_SESSION_EXPIRY : SHORT_EXPIRY_SECONDS;

  if (derivesReplicaId(config, context)) {
    // A short route's session never expires, but that of a killed replica would then take its share permanently.
    const mayBeAbandoned = configuredId != null && configuredExpiry === MAX_SESSION_EXPIRY && !config.keep_subscription;
    const expirySeconds = (mayBeAbandoned ? undefined : configuredExpiry) ?? defaultExpiry;
    return { ...(await claimReplicaId(config, context)), clean: false, expirySeconds };
  }

  // An output needs no session, because its route sends every unconfirmed message again.
  if (configuredId == null && context.side === "output") {
    const clientId = `${routeId(context)}-out-${randomBytes(6).toString("hex")}`;
    return { clientId, clean: true, expirySeconds: 0, release };
  }

  // A resumed session remembers unfinished QoS 2 packet ids, and the broker would discard a new message that reuses one.
  const clean = config.clean_session || (context.side === "output" && qosOf(config) === 2);
  const clientId = configuredId ?? (clean ? `mq-bridge-${randomUUID()}` : inputId(config, context));
  return { clientId, clean, expirySeconds: configuredExpiry ?? (clean ? 0 : defaultExpiry), release };
}

function routeId({ route }: ConnectContext): string {
  return `mq-bridge-${sanitize(route)}`;
}

/** Nested inputs and copies need a suffix, because they share a route name. */
function inputId(config: Config, context: ConnectContext): string {
  const { route, path } = context;
  if (route === COPY_ROUTE) return `${routeId(context)}-${digest(`${path} ${topicOf(config, context)}`)}`;
  return path === "input" ? routeId(context) : `${routeId(context)}-${digest(path)}`;
}

/**
 * Derives an id from the host name, and numbers the replicas of one machine. Each takes the lowest free number, so a restarted
 * process resumes the session of the one that it replaces.
 */
async function claimReplicaId(config: Config, context: ConnectContext): Promise<Pick<Session, "clientId" | "release">> {
  const host = hostname();
  const suffix = digest(`${host} ${context.path} ${topicOf(config, context)}`);
  const base = `${config.client_id ?? routeId(context)}-${sanitize(host).slice(0, MAX_HOST_LENGTH)}-${suffix}`;
  // After a reconnect or a reload, a lower number may be free, but the subscription belongs to the previous one.
  const previous = context.local?.(`mqtt replica ${base}`, () => ({ number: 1 })) ?? { number: 1 };

  let number = previous.number;
  let release = await tryLock(`${base}-${number}`);
  for (let next = 1; !release; next++) {
    number = next;
    release = await tryLock(`${base}-${number}`);
  }
  previous.number = number;
  return { clientId: `${base}-${number}`, release };
}

/**
 * Binds an abstract socket, which needs no writable folder and is released when its process dies. Where there is none, as
 * outside Linux, every attempt succeeds.
 * @returns The function that unlocks, or `undefined` if the name is taken.
 */
async function tryLock(name: string): Promise<(() => void) | undefined> {
  if (process.platform !== "linux") return () => {};

  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen({ path: `\0mqb-mqtt-${digest(name, 32)}`, exclusive: true }), "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
  }
  return () => void server.close();
}

function sanitize(text: string): string {
  return text.replace(/[^\p{L}\p{N}]/gu, "-");
}

function digest(text: string, length = 8): string {
  return createHash("sha256").update(text).digest("hex").slice(0, length);
}
