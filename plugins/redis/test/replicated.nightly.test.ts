import { execFile } from "node:child_process";
import { Console } from "node:console";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Address } from "@mqb/net";
import { batchOf, describeError, Message, systemClock } from "@mqb/sdk";
import { Cluster, Redis } from "ioredis";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../src/client.ts";
import { schema } from "../src/config.ts";
import { classify } from "../src/errors.ts";
import { parseUrl } from "../src/url.ts";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const variable = (name: string): string => process.env[`MQB_TEST_${name}`] ?? expect.unreachable(`${name} is not set`);
const SEEDS_URL = variable("REDIS_CLUSTER_URL");
const CLUSTER_URL = SEEDS_URL.split(",")[0]!;
const SENTINEL_URL = variable("REDIS_SENTINEL_URL");
const CA_FILE = variable("CA_FILE");
const { password, servers: sentinels, sentinel } = parseUrl(SENTINEL_URL);
const login = { password: password!, protocol: 2 } as const;

const standalone = await adminClient(REDIS_URL);
const numbers = (count: number) => Array.from({ length: count }, (_, n) => `{"n":${n},"k":${n % 10}}`);

function quiet<T extends Redis | Cluster>(client: T): T {
  client.on("error", () => {});
  onTestFinished(() => client.disconnect());
  return client;
}

const nodeAt = (port: number) => quiet(new Redis({ port, ...login }));
const clusterClient = () => quiet(new Cluster(parseUrl(SEEDS_URL).servers as Address[], { redisOptions: login }));
const firstSentinel = () =>
  quiet(new Redis({ ...(sentinels[0] as Address), password: sentinel!.password, protocol: 2 }));
const sentinelClient = () =>
  quiet(
    new Redis({
      ...login,
      sentinels: sentinels as Address[],
      name: sentinel!.name,
      sentinelPassword: sentinel!.password,
      failoverDetector: true,
    }),
  );

async function rowsInput(rows: readonly string[]) {
  const list = uniqueName();
  await standalone.rpush(list, ...rows);
  onTestFinished(async () => void (await standalone.del(list)));
  return { redis: { url: REDIS_URL, list } };
}

/** Starts the servers that a test has killed. */
async function restart(name: string): Promise<void> {
  const script = fileURLToPath(new URL("../../../scripts/services", import.meta.url));
  for (const verb of ["down", "up"]) await promisify(execFile)(script, [verb, name]);
}

describe.each([
  ["a cluster", CLUSTER_URL],
  ["a cluster with a seed that is down", SEEDS_URL.replace("@", "@127.0.0.1:1,")],
  ["a cluster with TLS", variable("REDIS_CLUSTER_TLS_URL")],
  ["Sentinel", SENTINEL_URL.replace("@", "@127.0.0.1:1,").replace("?", "/2?")],
  ["Sentinel with TLS", variable("REDIS_SENTINEL_TLS_URL")],
])("%s", (_name, url) => {
  const isSecure = url.startsWith("rediss");
  const server = isSecure ? { url, tls: { ca_file: CA_FILE } } : { url };
  const rows = numbers(300);

  it.each([
    ["a group", "stream", { read_from_start: true, delete_acked: true, reader_connections: 2 }],
    ["a subscriber", "stream", { read_from_start: true, subscriber_mode: true }],
    ["a list", "list", { delete_acked: true }],
  ])("serves %s, with a templated sink", async (_kind, option, options) => {
    const name = uniqueName();
    const { drain, texts } = testBridge();
    await drain({ input: await rowsInput(rows), output: { redis: { ...server, [option]: `${name}\${payload:k}` } } });
    await drain({ input: { redis: { ...server, [option]: `${name}3`, ...options } } });
    expect(texts()).toEqual(rows.filter((row) => row.endsWith(":3}")));
  });

  it.each(["key", "hash"])("writes and looks up each %s", async (option) => {
    const name = uniqueName();
    const { bridge, drain } = testBridge();
    await drain({ input: await rowsInput(rows), output: { redis: { ...server, [option]: `${name}\${payload:n}` } } });

    const options = { baseDir: ".", clock: systemClock, path: "input" };
    const client = quiet(await connect(parseUrl(url), schema.parse(server), options));
    const types = await Promise.all(rows.map((_, n) => client.type(name + n)));
    expect(new Set(types)).toEqual(new Set([option === "key" ? "string" : "hash"]));

    const lookup = await bridge.openPublisher({ redis: { ...server, [option]: `${name}\${payload:n}`, lookup: true } });
    const outcomes = await lookup.send(batchOf(rows.map((row) => new Message(row))), AbortSignal.timeout(60_000));
    await lookup.close();
    const found = outcomes?.map((outcome) => outcome.type === "replied" && JSON.parse(outcome.message.text()).n);
    expect(found?.map(Number)).toEqual(rows.map((_, n) => n));
  });

  it("publishes to a subscriber of any node", async () => {
    const channel = uniqueName();
    const { start, drain, texts } = testBridge();
    await start({ input: { redis: { ...server, channel } } });
    await drain({ input: await rowsInput(rows), output: { redis: { ...server, channel, require_subscriber: true } } });
    await expect.poll(texts).toEqual(rows);
  });

  it("stores state", async () => {
    const params = `${url.includes("?") ? "&" : "?"}prefix=${uniqueName()}${isSecure ? `&ca_file=${CA_FILE}` : ""}`;
    const store = await testBridge().bridge.openStore(url + params);
    onTestFinished(() => store.close());
    const writes = [...rows, rows[0]!].map((key) => ({ key, value: Buffer.from(key), expectedVersion: null }));

    const results = await store.putMany(writes);
    expect(results.map(({ type }) => type)).toEqual([...rows.map(() => "written"), "conflict"]);
    await store.deleteMany(rows.slice(2));
    expect((await store.getMany(rows)).flatMap((entry) => entry?.value.toString() ?? [])).toEqual(rows.slice(0, 2));
  });
});

it.each([
  [
    `redis://:sentinel-password@127.0.0.1:${(sentinels[0] as Address).port}/1`,
    /redis\+sentinel:\/\/[\d.:]+\/orders\/1/,
  ],
  [SENTINEL_URL.split("?")[0]!, /parameter sentinel_password/],
  [SENTINEL_URL.replace("orders", "other"), /URL's path: orders/],
  [`${CLUSTER_URL}/1`, /only database 0/],
  [`${REDIS_URL},127.0.0.1:1`, /redis\+sentinel/],
])("the error for %s names the remedy", async (url, hint) => {
  const options = { baseDir: ".", clock: systemClock, path: "input" };
  const cause = await connect(parseUrl(url), {}, options).catch((error: unknown) => error);
  const error = classify(cause, "Redis") ?? cause;
  expect(error, describeError(error)).toMatchObject({ hint: expect.stringMatching(hint) });
});

type Range = [first: number, last: number, primary: [host: string, port: number, id: string]];
const rangesOf = async (cluster: Cluster) => (await cluster.call("cluster", "SLOTS")) as Range[];

/** Moves a slot as redis-cli does. `during` runs when the slot's keys are on the new node, which does not own it yet. */
async function moveSlot(cluster: Cluster, key: string, during: () => Promise<unknown>, toPort?: number): Promise<void> {
  const slot = await cluster.cluster("KEYSLOT", key);
  const ranges = await rangesOf(cluster);
  const owner = ranges.find(([first, last]) => first <= slot && slot <= last)![2];
  const next = ranges.find(([, , [, port]]) => port !== owner[1] && port === (toPort ?? port))![2];
  const [from, to] = [nodeAt(owner[1]), nodeAt(next[1])];

  await to.cluster("SETSLOT", slot, "IMPORTING", owner[2]);
  await from.cluster("SETSLOT", slot, "MIGRATING", next[2]);
  const keys = await from.cluster("GETKEYSINSLOT", slot, 1000);
  await from.call("migrate", [next[0], next[1], "", 0, 10_000, "AUTH", login.password, "KEYS", ...keys]);
  await during();
  for (const node of [to, from]) await node.cluster("SETSLOT", slot, "NODE", next[2]);
}

it("the documented permissions are enough for a cluster", async () => {
  const user = uniqueName();
  const cluster = clusterClient();
  const nodes = (parseUrl(SEEDS_URL).servers as Address[]).map(({ port }) => nodeAt(port));
  const rules = ["on", ">s3cret", `~${user}`, "+xadd", "+cluster|slots", "+asking"];
  await Promise.all(nodes.map((node) => node.call("acl", ["SETUSER", user, ...rules])));
  await cluster.xadd(user, "*", "payload", "first");

  const output = { redis: { url: CLUSTER_URL.replace(/\/\/.*@/, `//${user}:s3cret@`), stream: user } };
  await moveSlot(cluster, user, async () => testBridge().drain({ input: await rowsInput(numbers(20)), output }));
  expect(await cluster.xlen(user)).toBe(21);
});

it.each([
  ["+wait", "+sentinel|master", []],
  ["-wait", "+sentinel|master", [expect.stringContaining("grant +wait")]],
  ["+wait", "-sentinel|master", [expect.stringContaining("grant +sentinel|master")]],
])("the documented permissions are enough for Sentinel, with %s and %s", async (rule, sentinelRule, warnings) => {
  const user = uniqueName();
  const primary = sentinelClient();
  await primary.call("acl", ["SETUSER", user, "on", ">s3cret", `~${user}`, "+xadd", rule]);
  const first = sentinels[0] as Address;
  const rules = ["on", ">other", "+sentinel|get-master-addr-by-name", "+subscribe", "&+switch-master"];
  await firstSentinel().call("acl", ["SETUSER", user, ...rules, sentinelRule]);

  const params = `sentinel_username=${user}&sentinel_password=other`;
  const url = `redis+sentinel://${user}:s3cret@${first.host}:${first.port}/${sentinel!.name}?${params}`;
  const { drain, log } = testBridge();
  await drain({ input: await rowsInput(numbers(20)), output: { redis: { url, stream: user } } });
  expect(await primary.xlen(user)).toBe(20);
  expect(log.at("warn").filter((text) => text.includes("grant +"))).toEqual(warnings);
});

describe("under live traffic", () => {
  const report: object[] = [];
  // Vitest hides the global console of tests that pass.
  afterAll(() => new Console(process.stdout).table(report));

  /**
   * Writes numbers to a stream through a route, and to another stream with ioredis alone, while a group and a subscriber read
   * the first. `disturb` gets a function that waits for further deliveries.
   */
  async function run(
    event: string,
    url: string,
    client: Redis | Cluster,
    disturb: (stream: string, flow: () => Promise<void>) => Promise<void>,
  ) {
    const stream = uniqueName();
    const control = `{${stream}}control`;
    onTestFinished(async () => void (await standalone.del(stream)));
    const [writer, group, subscriber] = [testBridge(), testBridge(), testBridge()];
    const input = { url, stream, read_from_start: true };
    await writer.start({
      input: { redis: { ...input, url: REDIS_URL, group: "g" } },
      output: { redis: { url, stream } },
      concurrency: 1,
    });
    await group.start({ input: { redis: { ...input, redelivery_timeout_ms: 2000 } } });
    await subscriber.start({ input: { redis: { ...input, subscriber_mode: true } } });

    let [isRunning, sent] = [true, 0];
    const confirmed: string[] = [];
    const repeat = async (write: () => Promise<unknown>) => {
      while (isRunning) await write().then(() => delay(5));
    };
    let attempts = 0;
    const traffic = Promise.all([
      repeat(() => standalone.xadd(stream, "*", "payload", `${sent++}`)),
      repeat(() => {
        const value = `${attempts++}`;
        return client.xadd(control, "*", "payload", value).then(
          () => confirmed.push(value),
          () => {},
        );
      }),
    ]);
    const flow = async (): Promise<void> => {
      const [goal, controlGoal] = [`${sent + 200}`, confirmed.length + 100];
      await expect.poll(() => group.texts().includes(goal) && subscriber.texts().includes(goal)).toBe(true);
      await expect.poll(() => confirmed.length).toBeGreaterThan(controlGoal);
    };
    try {
      await flow();
      await disturb(stream, flow);
      await flow();
    } finally {
      isRunning = false;
      await traffic;
    }

    const storedIn = async (key: string) => (await client.xrange(key, "-", "+")).map(([, fields]) => fields[1]!);
    await expect.poll(() => storedIn(stream)).toContain(`${sent - 1}`);
    const stored = await storedIn(stream);
    const unique = [...new Set(stored)];
    for (const reader of [group, subscriber]) {
      const missing = () => {
        const received = new Set(reader.texts());
        return unique.filter((value) => !received.has(value));
      };
      await expect.poll(missing).toEqual([]);
    }
    expect(unique).toEqual(unique.toSorted((a, b) => Number(a) - Number(b)));

    const controls = new Set(await storedIn(control));
    const lost = sent - unique.length;
    report.push({
      event,
      "mqb confirmed": sent,
      "mqb lost": lost,
      "mqb duplicates": stored.length - unique.length,
      "ioredis confirmed": confirmed.length,
      "ioredis lost": confirmed.filter((value) => !controls.has(value)).length,
    });
    return lost;
  }

  async function primaryPort(): Promise<number> {
    const client = firstSentinel();
    return Number(((await client.call("sentinel", "get-master-addr-by-name", sentinel!.name)) as string[])[1]);
  }

  const replicasOf = async (node: Redis) => (await node.info("replication")).match(/state=online/g)?.length;

  async function kill(port: number): Promise<void> {
    const node = nodeAt(port);
    const pid = Number(/^process_id:(\d+)/m.exec(await node.info("server"))![1]);
    node.disconnect();
    process.kill(pid, "SIGKILL");
  }

  it("a resharding loses and reorders nothing", async () => {
    const cluster = clusterClient();
    const lost = await run("resharding", CLUSTER_URL, cluster, async (stream, flow) => {
      for (let round = 0; round < 3; round++) await moveSlot(cluster, stream, flow).then(flow);
    });
    expect(lost).toBe(0);
  });

  it("a planned Sentinel failover loses nothing", async () => {
    const old = nodeAt(await primaryPort());
    await expect.poll(() => replicasOf(old)).toBe(2);
    const lost = await run("planned Sentinel failover", SENTINEL_URL, sentinelClient(), async () => {
      const client = firstSentinel();
      await expect.poll(() => client.call("sentinel", "failover", sentinel!.name)).toBe("OK");
      await expect.poll(() => old.info("replication")).toContain("master_link_status:up");
    });
    expect(lost).toBe(0);
  });

  it("a sink that connects during a Sentinel failover loses nothing", async () => {
    const old = nodeAt(await primaryPort());
    await expect.poll(() => replicasOf(old)).toBe(2);
    const [stream, rows] = [uniqueName(), numbers(20)];
    const { redis: queue } = await rowsInput(rows);
    const client = firstSentinel();
    await expect.poll(() => client.call("sentinel", "failover", sentinel!.name)).toBe("OK");
    // The promoted replica leaves about a second before Sentinel announces it.
    await expect.poll(() => replicasOf(old), { interval: 10 }).not.toBe(2);

    await testBridge().start({
      input: { redis: { ...queue, delete_acked: true } },
      output: { redis: { url: SENTINEL_URL, stream } },
    });
    await expect.poll(() => standalone.llen(queue.list)).toBe(0);
    await expect.poll(() => old.info("replication")).toContain("master_link_status:up");
    const entries = await sentinelClient().xrange(stream, "-", "+");
    expect([...new Set(entries.map(([, fields]) => fields[1]))]).toEqual(rows);
  });

  it("a forced Sentinel failover loses nothing", async () => {
    onTestFinished(() => restart("redis-sentinel"));
    const port = await primaryPort();
    const primary = nodeAt(port);
    await expect.poll(() => replicasOf(primary)).toBe(2);
    expect(await run("forced Sentinel failover", SENTINEL_URL, sentinelClient(), () => kill(port))).toBe(0);
  });

  it("delivery resumes after the only cluster node in the URL has crashed", async () => {
    onTestFinished(() => restart("redis-cluster"));
    const cluster = clusterClient();
    const ranges = await rangesOf(cluster);
    const port = ranges[0]![2][1];
    await run("crash of a cluster node", CLUSTER_URL.replace(/\d+$/, `${port}`), cluster, async (stream, flow) => {
      const slot = await cluster.cluster("KEYSLOT", stream);
      const isOwner = ranges.some(([first, last, [, owner]]) => first <= slot && slot <= last && owner === port);
      if (!isOwner) await moveSlot(cluster, stream, flow, port).then(flow);
      await kill(port);
    });
  });
});
