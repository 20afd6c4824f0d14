import { randomBytes } from "node:crypto";
import { connect as connectTcp } from "node:net";
import { type Bridge, createBridge, createRegistry, type Route } from "@mqb/core";
import type { Handler, Publisher } from "@mqb/core/plugin";
import http from "@mqb/http";
import nats from "@mqb/nats";
import standard from "@mqb/standard";
import { type FakeClock, recordingLogger, within } from "@mqb/testkit";
import { describe } from "vitest";
import plugin from "../../src/index.ts";

export const NATS_URL = process.env["MQB_TEST_NATS_URL"] ?? "nats://127.0.0.1:24222";

/** Skips the tests if NATS is not running, unless `MQB_TEST_REQUIRE` names it. */
export async function withNats(name: string, tests: () => void): Promise<void> {
  const required = (process.env["MQB_TEST_REQUIRE"] ?? "").split(/[\s,]+/).includes("nats");
  const { hostname: host, port } = new URL(NATS_URL);
  const isReachable = await new Promise<boolean>((resolve) => {
    const socket = connectTcp(Number(port), host, () => resolve(true));
    socket.on("error", () => resolve(false));
    socket.on("connect", () => socket.destroy());
  });
  if (isReachable || required) describe(name, tests);
  else describe.skip(`${name} (needs the server nats: scripts/services up nats)`, tests);
}

/** A unique subject. */
export function freshSubject(): string {
  return `rr.${randomBytes(6).toString("hex")}`;
}

/** Routes of one bridge, stopped at the end of the test. */
export class Routes implements AsyncDisposable {
  readonly log = recordingLogger();
  private readonly bridge: Bridge;
  private readonly clock: FakeClock | undefined;
  private readonly routes: Route[] = [];

  constructor(clock?: FakeClock) {
    this.clock = clock;
    const registry = createRegistry([plugin, http, nats, standard]);
    this.bridge = createBridge({ registry, log: this.log, ...(clock && { clock }) });
  }

  async start(name: string, config: object, handler?: Handler): Promise<Route> {
    const route = this.bridge.route(name, { startup_timeout_ms: 60_000, ...config, ...(handler && { handler }) });
    this.routes.push(route);
    await within(route.start(), `the start of ${name}`);
    return route;
  }

  /** A publisher of the bridge. */
  publisher(endpoint: object): Promise<Publisher> {
    return this.bridge.openPublisher(endpoint);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Stop requesters before responders.
    for (const route of this.routes.reverse()) {
      const stopped = route.stop({ graceMs: 0 });
      await (this.clock?.runUntil(stopped) ?? stopped);
    }
  }
}

/** The bound address of a route's input. */
export function addressOf(route: Route): string {
  return String(route.status().input!.details!["bound_addr"]);
}

/** Sends an HTTP request and returns the status and body. */
export async function sendRequest(
  address: string,
  body: string,
): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch(`http://${address}/`, { method: "POST", body });
  return { status: response.status, text: await response.text() };
}
