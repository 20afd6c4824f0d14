import { type Address, type EnvironmentFault, type TestTarget, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import plugin from "../src/index.ts";
import { adminClient, SPARE_URL, uniqueName } from "./servers.ts";

interface Target extends TestTarget {
  readonly stream: string;
}

/** Applies only behind a proxy, whose scenarios lose readers and tolerate duplicates. */
const REDELIVERY_TIMEOUT_MS = 2000;

const spare = lockServer("redis-spare");
const admin = await adminClient(SPARE_URL);
const { hostname: host, port } = new URL(SPARE_URL);
const server = { host, port: Number(port) };

function target(input: object): Target {
  const stream = uniqueName();
  const via = (address: Address) => {
    const common = { url: `redis://${address.host}:${address.port}`, stream };
    const timeout = address === server ? {} : { redelivery_timeout_ms: REDELIVERY_TIMEOUT_MS };
    return { input: { ...common, read_from_start: true, block_ms: 200, ...timeout, ...input }, output: common };
  };
  return { stream, via, ...via(server), cleanup: async () => void (await admin.del(stream)) };
}

function serverFault(name: string, side: "input" | "output", inject: string, repair: string): EnvironmentFault<Target> {
  const run = (command: string) => admin.call(command.split(" ")[0]!, command.split(" ").slice(1));
  return { name, side, inject: () => run(inject).then(() => () => run(repair)) };
}

function wrongType(side: "input" | "output"): EnvironmentFault<Target> {
  return {
    name: "WRONGTYPE",
    side,
    async inject({ stream }) {
      await admin.multi().rename(stream, `${stream}:moved`).set(stream, "text").exec();
      return () => admin.rename(`${stream}:moved`, stream);
    },
  };
}

describe("consumer group", () => {
  const { input, output } = target({});
  testConnector(
    { describe, it },
    {
      plugin,
      endpoint: "redis_streams",
      config: { input, output },
      fixture: {
        fresh: async () => target({}),
        server,
        ...spare,
        reportsBacklog: true,
        competingReaders: true,
        redeliveryTimeoutMs: REDELIVERY_TIMEOUT_MS,
        async sendAsClient({ stream }, messages) {
          for (const one of messages) await admin.xadd(stream, "*", "payload", one.text(), ...[...one.metadata].flat());
        },
        invalidConfigs: [
          { name: "another scheme", side: "output", config: { url: "http://localhost" } },
          { name: "a stream in the path", side: "input", config: { url: "redis://localhost/orders" } },
          { name: "maxlen 0", side: "output", config: { url: SPARE_URL, maxlen: 0 } },
        ],
        environmentFaults: [
          serverFault("OOM", "output", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0"),
          serverFault("READONLY", "output", "REPLICAOF 127.0.0.1 1", "REPLICAOF NO ONE"),
          serverFault("READONLY", "input", "REPLICAOF 127.0.0.1 1", "REPLICAOF NO ONE"),
          serverFault("NOPERM", "output", "ACL SETUSER default -xadd", "ACL SETUSER default +@all"),
          serverFault("NOPERM", "input", "ACL SETUSER default -xreadgroup", "ACL SETUSER default +@all"),
          wrongType("output"),
          wrongType("input"),
        ],
      },
    },
  );
});

describe.each([
  ["subscriber", { subscriber_mode: true }],
  ["parallel readers", { reader_connections: 3, internal_buffer_size: 2 }],
])("%s", (_name, options) => {
  const { input, output } = target(options);
  const fixture = { fresh: async () => target(options) };
  testConnector(
    { describe, it },
    { plugin, endpoint: "redis_streams", config: { input, output }, fixture, subset: "smoke" },
  );
});
