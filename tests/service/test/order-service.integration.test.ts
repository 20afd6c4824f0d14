import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { get, install, post, type Replica, sh, startReplica, testEnv, useServers } from "./service.ts";

const CLEAN_EXIT = { code: 0, signal: null };
/** Kafka reassigns the partitions of a killed member only after its session has expired. */
const AFTER_KILL = { interval: 200, timeout: 180_000 };

// All tests are in one file, so that they share the installation.
const folder = mkdtempSync(join(tmpdir(), "mqb-order-service-"));
beforeAll(() => install(folder), 900_000);
afterAll(() => rmSync(folder, { recursive: true }));

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
}

/** All spans that the OTLP receiver got from a service. */
function receivedSpans(serviceName: string): Span[] {
  return readFileSync(testEnv("OTLP_FILE"), "utf8")
    .split("\n")
    .filter((line) => line.includes(serviceName))
    .flatMap((line) => JSON.parse(line).resourceSpans)
    .flatMap((resource) => resource.scopeSpans)
    .flatMap((scope) => scope.spans);
}

/** The names of the spans, each indented below its parent. */
function spanTree(spans: readonly Span[], parentId = ""): string[] {
  return spans
    .filter(({ parentSpanId = "" }) => parentSpanId === parentId)
    .sort((a, b) => a.name.localeCompare(b.name))
    .flatMap(({ name, spanId }) => [name, ...spanTree(spans, spanId).map((line) => `  ${line}`)]);
}

async function relayState(replica: Replica): Promise<string | undefined> {
  const { routes } = await get<{ routes: { name: string; state: string }[] }>(replica, "/health");
  return routes.find(({ name }) => name === "relay")?.state;
}

it("compiles against the packed declarations", () => sh("npm run typecheck", folder));

it.each(["embedded queues", "servers"])("invoices orders on %s, also across a kill", async (mode) => {
  const env = mode === "servers" ? (await useServers()).env : {};
  const killed = await startReplica(folder, env);
  expect(await post(killed, "/orders", { id: "invalid", sku: "tea", quantity: 0 })).toBe("INVALID_ORDER");
  expect(await post(killed, "/orders", { id: "rolled-back", sku: "samovar", quantity: 2 })).toBe("OUT_OF_STOCK");
  expect(await post(killed, "/orders", { id: "a1", sku: "coffee", quantity: 2 })).toBe(201);
  expect(await post(killed, "/orders/a1/ship")).toBe("WRONG_STATUS");
  expect(await post(killed, "/orders/a1/pay")).toBe(200);
  expect(await post(killed, "/orders/a1/ship")).toBe(200);
  await killed.process.kill();

  const service = await startReplica(folder, env);
  expect(await post(service, "/orders", { id: "a2", sku: "samovar", quantity: 1 })).toBe(201);
  await expect
    .poll(() => get(service, "/invoices/a1"), AFTER_KILL)
    .toEqual({ id: "a1", status: "shipped", version: 3, total_cents: 2500 });
  await expect
    .poll(() => get(service, "/invoices/a2"), AFTER_KILL)
    .toEqual({ id: "a2", status: "placed", version: 1, total_cents: null });
  expect(await get(service, "/invoices/rolled-back")).toMatchObject({ code: "NO_INVOICE" });

  const warning = JSON.parse(await service.process.line(/needs a manual price/));
  expect(warning).toMatchObject({ level: 40, route: "invoices", order: "a2" });
  expect(service.process.stdout).not.toContain("MQB_LINT_");
  expect(service.process.stdout.match(/tracing is off/g)).toHaveLength(1);
  await expect.poll(async () => (await fetch(`${service.url}/health`)).status).toBe(200);
  const metrics = await (await fetch(`${service.url}/metrics`)).text();
  expect(metrics).toMatch(/^orders_placed_total 1$/m);
  expect(metrics).toMatch(/^mqb_\w+_total\{.*route="invoices".*\} [1-9]/m);

  expect(await service.process.kill("SIGTERM")).toEqual(CLEAN_EXIT);
});

it("one HTTP request is one trace in the OTLP receiver", async () => {
  const { env, count } = await useServers();
  const tracing = { OTEL_EXPORTER_OTLP_ENDPOINT: testEnv("OTLP_URL"), OTEL_SERVICE_NAME: env.NAMESPACE };
  const service = await startReplica(folder, { ...env, ...tracing });

  await post(service, "/orders", { id: "traced", sku: "tea", quantity: 1 });
  await expect.poll(() => count("invoices")).toBe(1);
  // The shutdown exports the remaining spans.
  expect(await service.process.kill("SIGTERM")).toEqual(CLEAN_EXIT);

  const spans = receivedSpans(env.NAMESPACE);
  expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(1);
  expect(spanTree(spans)).toHaveLength(spans.length);
  expect(spanTree(spans).join("\n")).toMatchInlineSnapshot(`
    "request
      handler - fastify -> @fastify/otel
        relay receive
          relay send
            invoices receive
              invoices process
                direct send
                  prices receive
                    prices process
                    prices send
              invoices send"
  `);
});

it("two replicas invoice each committed order through a rolling restart and five kills", async () => {
  const [ORDERS, CLIENTS] = [2000, 16];
  const faults = ["SIGTERM", "SIGTERM", "SIGKILL", "SIGKILL", "SIGKILL", "SIGKILL", "SIGKILL"] as const;
  const { env, rows, count, published, backlog } = await useServers();
  let [victim, survivor] = await Promise.all([startReplica(folder, env), startReplica(folder, env)]);
  const expected: { id: string; status: string; version: number; total_cents: number }[] = [];
  let [requests, rolledBack] = [0, 0];

  /** Like a load balancer, repeats a request on the other replica. The first attempt may have been committed. */
  async function send(path: string, body: object, success: number | string, ifRepeated = success): Promise<void> {
    const result = requests++ % 2 ? await post(survivor, path, body) : await post(victim, path, body).catch(() => 503);
    if (result === 503) expect(await post(survivor, path, body)).toBeOneOf([success, ifRepeated]);
    else expect(result).toBe(success);
  }

  // The versions of an order follow each other at once, so they are in flight together. The service has no version check
  // that could hide reordering: the last write wins.
  async function runClient(untilOrder: number): Promise<void> {
    while (expected.length < untilOrder) {
      const index = expected.length;
      const [id, quantity] = [`order-${String(index).padStart(4, "0")}`, 1 + (index % 7)];
      const [sku, price] = index % 2 ? ["tea", 480] : ["coffee", 1250];
      expected.push({ id, status: "shipped", version: 3, total_cents: price * quantity });

      await send("/orders", { id, sku, quantity }, 201, "ORDER_EXISTS");
      await send(`/orders/${id}/pay`, {}, 200, "WRONG_STATUS");
      await send(`/orders/${id}/ship`, {}, 200, "WRONG_STATUS");
      if (index % 10 === 0)
        await send("/orders", { id: `rolled-back-${rolledBack++}`, sku: "samovar", quantity: 2 }, "OUT_OF_STOCK");
    }
  }

  /** Waits until the round's events reach the last step, so that the signal interrupts all steps. */
  async function interrupt(signal: NodeJS.Signals, afterInvoices: number): Promise<void> {
    await expect.poll(() => count("invoices"), { interval: 10 }).toBeGreaterThan(afterInvoices);
    expect(await victim.process.kill(signal)).toEqual(signal === "SIGTERM" ? CLEAN_EXIT : { code: null, signal });
    victim = await startReplica(folder, env);
  }

  /** Kills the relay after it has published rows and before it deletes them, which a random kill rarely does. */
  async function killBeforeDelete(): Promise<void> {
    const blocked = "pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))";
    await expect.poll(() => count(blocked)).toBeGreaterThan(0);
    await victim.process.kill();
    await rows(`SELECT pg_terminate_backend(pid, 60000) FROM ${blocked}; SELECT pg_advisory_unlock(1)`);
    victim = await startReplica(folder, env);
  }

  await rows(`
    CREATE FUNCTION wait_for_test() RETURNS trigger LANGUAGE plpgsql
      AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END';
    CREATE TRIGGER wait_for_test AFTER DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION wait_for_test()`);

  for (const [round, signal] of faults.entries()) {
    // The victim is the replica that relays, except in the last round.
    const states = () => Promise.all([victim, survivor].map(relayState));
    await expect.poll(states).toEqual(expect.arrayContaining(["running", "standby"]));
    const victimState = round === faults.length - 1 ? "standby" : "running";
    if ((await relayState(victim)) !== victimState) [victim, survivor] = [survivor, victim];

    const blocksDeletes = round === faults.indexOf("SIGKILL");
    if (blocksDeletes) await rows("SELECT pg_advisory_lock(1)");

    const untilOrder = Math.round((ORDERS * (round + 1)) / faults.length);
    await Promise.all([
      blocksDeletes ? killBeforeDelete() : interrupt(signal, expected.length + 30),
      ...Array.from({ length: CLIENTS }, () => runClient(untilOrder)),
    ]);
    await expect.poll(backlog, AFTER_KILL).toBe(0);
    expect(await rows("SELECT * FROM invoices ORDER BY id")).toEqual(expected);
  }

  // This invalid event must be the only dead letter.
  await rows("INSERT INTO outbox (order_id, payload) VALUES ('invalid', '{}')");
  await expect.poll(backlog).toBe(0);

  for (const replica of [victim, survivor]) expect(await replica.process.kill("SIGTERM")).toEqual(CLEAN_EXIT);
  expect(await rows("SELECT * FROM invoices ORDER BY id")).toEqual(expected);
  expect(await count("orders JOIN invoices USING (id, status, version)")).toBe(ORDERS);
  expect([await count("orders"), await count("dead_letters")]).toEqual([ORDERS, 1]);

  const repeated = (await published()) - (3 * ORDERS + 1);
  expect(repeated).toBeGreaterThan(0);
  console.log(`${ORDERS} orders at their last state, ${rolledBack} rolled back, ${repeated} events published again`);
}, 900_000);
