import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { RouteStatus } from "@mqb/core";
import type { Logger } from "@mqb/core/plugin";
import { formatAddress } from "@mqb/net";
import { isLoopback, parseAddress } from "@mqb/net/unstable";
import { hostErrors } from "../errors.ts";

const DEFAULT_ADDRESS = "127.0.0.1:9090";
const BIND_ERRORS: Readonly<Record<string, string>> = {
  EADDRINUSE: "is already in use",
  EADDRNOTAVAIL: "is not an address of this machine",
  EACCES: "is not permitted for this user",
};

interface MetricsSource {
  probe(path: ProbePath): ReturnType<typeof probe>;
  metrics(): Promise<{ readonly contentType: string; readonly text: string }>;
}

/**
 * Serves `/metrics` and the probes. If the default address is unavailable, it only logs a warning.
 * @param isQuiet Logs the address, or that the default one is in use, only at the debug level.
 * @returns A function that closes the server.
 * @throws A `config` error if the `configured` address is invalid or cannot be bound.
 */
export async function startMetricsServer(
  configured: string | undefined,
  source: MetricsSource,
  log: Logger,
  isQuiet = false,
): Promise<() => Promise<void>> {
  const text = configured ?? DEFAULT_ADDRESS;
  const address = parseAddress(text);
  if (!address) throw hostErrors.METRICS_ADDRESS({ address: text, reason: "is not of the form host:port" });
  const local = isLoopback(address.host);
  const server = createServer((request, response) => {
    respond(request, response, local, source).catch(() => response.destroy());
  }).unref();
  try {
    await once(server.listen(address.port, address.host), "listening");
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    const reason = BIND_ERRORS[code] ?? `cannot be bound: ${message}`;
    if (configured !== undefined) throw hostErrors.METRICS_ADDRESS({ address: text, reason });
    const hint = "choose another address with --metrics-addr";
    log[isQuiet ? "debug" : "warn"](`cannot serve metrics: ${text} ${reason}`, { hint });
    return async () => {};
  }
  server.on("error", (error) => log.warn(`metrics server: ${error.message}`));
  const { port } = server.address() as AddressInfo;
  log[isQuiet ? "debug" : "info"](`metrics at http://${formatAddress({ ...address, port })}/metrics`);
  if (!local) log.warn("the metrics are readable from other machines without authentication");
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  local: boolean,
  source: MetricsSource,
): Promise<void> {
  // The request target need not be a valid URL.
  const [path] = (request.url ?? "/").split(/[?#]/, 1);
  const send = (status: number, body: string, type = "text/plain; charset=utf-8"): void => {
    response.writeHead(status, { "content-type": type, "cache-control": "no-store" });
    response.end(request.method === "HEAD" ? undefined : body);
  };
  // Checking the Host header prevents DNS rebinding.
  if (local && !isLoopback((request.headers.host ?? "").replace(/:\d+$/, ""))) send(403, "unknown host\n");
  else if (request.method !== "GET" && request.method !== "HEAD") send(405, "method not allowed\n");
  else if (path === "/metrics") {
    const { text, contentType } = await source.metrics();
    send(200, text, contentType);
  } else if (path === "/health" || path === "/live" || path === "/ready") {
    const { status, body } = source.probe(path);
    send(status, body);
  } else send(404, "not found; use /metrics, /health, /live or /ready\n");
}

type ProbePath = "/live" | "/ready" | "/health";

interface ProcessState {
  readonly phase: "starting" | "running" | "stopping";
  /** The routes whose input is a listener. */
  readonly listeners: readonly string[];
  /** The routes that have not been ready since the process started. One with an invalid configuration has no status. */
  readonly awaited: readonly string[];
}

/** Evaluates a probe. The body of a 503 has one line per route that fails it. */
export function probe(
  path: ProbePath,
  routes: readonly RouteStatus[],
  state: ProcessState,
): { status: 200 | 503; body: string } {
  const problems = {
    // Restarting the process does not repair an endpoint, and interrupts the other routes.
    "/live": () => [],
    "/ready": () => readinessProblems(routes, state),
    "/health": () => routes.filter(({ healthy }) => !healthy).map(problemOf),
  }[path]();
  return problems.length === 0 ? { status: 200, body: "OK\n" } : { status: 503, body: `${problems.join("\n")}\n` };
}

/**
 * A process is not ready until each route has worked once, so that a rollout with a wrong address or password halts.
 * It stays ready during a later outage, which affects every replica alike.
 */
function readinessProblems(routes: readonly RouteStatus[], { phase, listeners, awaited }: ProcessState): string[] {
  if (phase !== "running") return [phase];

  // A failed listener has given up its path, so requests must go to other replicas.
  const allFailed = routes.every(({ state }) => state === "failed");
  const unready = routes.filter(
    ({ name, state }) => awaited.includes(name) || (state === "failed" && (allFailed || listeners.includes(name))),
  );
  const invalid = awaited.filter((name) => !routes.some((route) => route.name === name));
  return [...unready.map(problemOf), ...invalid.map((name) => `${name}: invalid`)];
}

/** Probes need no token, so they never include the text of an error. */
function problemOf({ name, state, errorCode }: RouteStatus): string {
  const condition = state === "running" || state === "scheduled" ? "unhealthy" : state;
  return errorCode === undefined ? `${name}: ${condition}` : `${name}: ${condition} ${errorCode}`;
}
