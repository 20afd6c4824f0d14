import amqp from "@mqb/amqp";
import aws from "@mqb/aws";
import compression from "@mqb/compression";
import { createBridge, createRegistry, type Route } from "@mqb/core";
import type { Plugin } from "@mqb/core/plugin";
import grpc from "@mqb/grpc";
import http from "@mqb/http";
import kafka from "@mqb/kafka";
import mqtt from "@mqb/mqtt";
import nats from "@mqb/nats";
import redis from "@mqb/redis";
import { eventually, recordingLogger } from "@mqb/testkit";
import transform from "@mqb/transform";
import websocket from "@mqb/websocket";
import zeromq from "@mqb/zeromq";
import type { TestContext } from "vitest";
import type { Defer } from "./brokers.ts";

export const PLUGINS: readonly Plugin[] = [
  amqp,
  aws,
  compression,
  grpc,
  http,
  kafka,
  mqtt,
  nats,
  redis,
  transform,
  websocket,
  zeromq,
];
const registry = createRegistry(PLUGINS);

/** A bridge for one test. It stops before the cleanups run, which run in reverse order. */
export function setup({ onTestFinished }: Pick<TestContext, "onTestFinished">) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  const cleanups: (() => unknown)[] = [];
  const defer: Defer = (cleanup) => void cleanups.unshift(cleanup);
  onTestFinished(async () => {
    await bridge.stop({ graceMs: 0 });
    for (const cleanup of cleanups) await cleanup();
  });
  let routes = 0;
  async function start(input: object, output: object): Promise<Route> {
    const route = bridge.route(`r${routes++}`, { input, output, startup_timeout_ms: 60_000 } as never);
    await route.start();
    return route;
  }
  /** Waits until the route has settled `count` messages, and returns its counters. */
  async function settled(route: Route, count: number) {
    const isSettled = (): boolean => {
      const { delivered, replied, deduplicated, dropped, rejected } = route.status().accounting;
      return delivered + replied + deduplicated + dropped + rejected >= count;
    };
    await eventually(isSettled, `${count} settled messages`);
    return route.status().accounting;
  }
  return { log, defer, start, settled };
}

/** Adds options to the endpoint of a configuration. */
export function withOptions(config: Record<string, object>, options: object): Record<string, object> {
  return Object.fromEntries(Object.entries(config).map(([name, own]) => [name, { ...own, ...options }]));
}
