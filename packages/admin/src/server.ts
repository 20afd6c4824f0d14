import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { describeError, type Logger } from "@mqb/core/plugin";
import type { Host } from "@mqb/host";
import { type Address, formatAddress } from "@mqb/net";
import { isLoopback, parseAddress } from "@mqb/net/unstable";
import { createApp, findOperation } from "./app.ts";
import { adminErrors } from "./errors.ts";
import { Replicas } from "./replicas.ts";
import { StatusFeed } from "./status-feed.ts";

export interface AdminOptions {
  /** `host:port`. Port 0 selects a free port. */
  readonly address: string;
  /** Required from every client except for metrics and probes. Without it, only a loopback address serves the API. */
  readonly token?: string | undefined;
  /** A second token, which allows only the operations that change nothing. It can read payloads. */
  readonly readToken?: string | undefined;
  /** The host names under which a reverse proxy exposes a loopback address. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** The `host:port` of the consoles of all replicas. A host name may resolve to several addresses. */
  readonly replicas?: readonly string[] | undefined;
  readonly log: Logger;
}

export interface AdminServer {
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves the API and the console. Call it from `onLoaded` of `host.supervisor.run`, and close it when the run ends.
 * @throws A `config` error if the address is invalid or cannot be bound, or if both tokens are equal.
 */
export async function startAdminServer(host: Host, options: AdminOptions): Promise<AdminServer> {
  const { log } = options;
  const address = parseAddress(options.address);
  if (!address) throw adminErrors.ADDRESS({ address: options.address, reason: "expected host:port" });
  const policy = {
    loopback: isLoopback(address.host),
    token: options.token || undefined,
    readToken: options.readToken || undefined,
    allowedHosts: (options.allowedHosts ?? []).map((name) => name.trim().replace(/:\d+$/, "").toLowerCase()),
  };
  if (policy.token !== undefined && policy.token === policy.readToken) throw adminErrors.SAME_TOKENS({});
  const replicas = new Replicas((options.replicas ?? []).map(parseReplica));
  const warn = (error: unknown): void => log.warn(`console: ${describeError(error)}`);
  const feed = new StatusFeed(() => host.execute(findOperation<"routesList">(host, "routes_list"), {}), warn);
  // By default the adapter replaces the global Request and Response, which connectors use.
  const listener = getRequestListener(createApp(host, policy, feed, replicas, log).fetch, {
    overrideGlobalObjects: false,
  });
  const server = createServer((request, response) => void listener(request, response));
  try {
    await once(server.listen(address.port, address.host), "listening");
  } catch (error) {
    feed.close();
    throw adminErrors.ADDRESS({ address: options.address, reason: describeError(error) });
  }
  server.on("error", warn);
  const url = `http://${formatAddress({ ...address, port: (server.address() as AddressInfo).port })}`;
  log.info(`console at ${url}`);
  if (!policy.loopback && policy.token === undefined && policy.readToken === undefined) {
    const { message, hint } = adminErrors.TOKEN_NOT_SET({});
    log.warn(`console: ${message}`, { hint });
  }
  return {
    url,
    close: () =>
      new Promise((resolve) => {
        feed.close();
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function parseReplica(text: string): Address {
  const address = parseAddress(text);
  if (!address) throw adminErrors.REPLICA({ address: text, reason: "expected host:port" });
  return address;
}
