import { hostname } from "node:os";
import type { StateStore } from "@mqb/core/plugin";
import { runProcess } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { batchFrom, byK, contextWith, never, openOutput, storeOf } from "./setup.ts";

const config: AggregateConfig = { ...byK, store: "memory:", fields: { n: "count" } };
const KEY = "mqb_aggregate_test/:writer:a";

/** A separate route in the same bridge that shares only the store. */
function otherRoute(context: ReturnType<typeof contextWith>) {
  return contextWith({ scope: context.scope, clock: context.clock });
}

/** Writes a lease as another process would. */
async function writeLease(store: StateStore, holder: object): Promise<void> {
  await store.putMany([{ key: KEY, value: Buffer.from(JSON.stringify({ id: "other", ...holder })) }]);
}

async function readLease(store: StateStore): Promise<Record<string, unknown> | undefined> {
  const [entry] = await store.getMany([KEY]);
  return entry && (JSON.parse(Buffer.from(entry.value).toString()) as Record<string, unknown>);
}

const LEASED = { code: "MQB_AGGREGATE_LEASED", kind: "connection" };

describe("a single writer with a store", () => {
  it("rejects a second writer and names the holder's process", async () => {
    const context = contextWith();
    const first = await openOutput(config, context);
    const second = openOutput(config, otherRoute(context));
    await expect(second).rejects.toMatchObject(LEASED);
    await expect(second).rejects.toThrow(`process ${process.pid} on ${hostname()}`);
    await first.publisher.close();
    await first.publisher.close();
    expect(await readLease(storeOf(context))).toMatchObject({ until: 0 });
    await (await openOutput(config, otherRoute(context))).publisher.close();
  });

  it.each<[string, AggregateConfig]>([
    ["another target field", { ...config, into: "b" }],
    ["other states", { ...config, table: "others" }],
    ["shared states", { ...config, consistency: "shared" }],
    ["states that it only reads", { ...config, read_only: true }],
  ])("does not block a writer that has %s", async (_, other) => {
    const context = contextWith();
    const first = await openOutput(config, context);
    const second = await openOutput(other, otherRoute(context));
    await second.publisher.close();
    await first.publisher.close();
  });

  it("takes over at once from a process on this host that has exited", async () => {
    const context = contextWith();
    await using child = runProcess({ args: ["-e", "console.log(process.pid)"] });
    const pid = Number(await child.line(/^\d+$/));
    await child.ended;
    await writeLease(storeOf(context), { pid, host: hostname(), until: context.clock.now() + 10_000 });
    const { publisher } = await openOutput(config, context);
    expect(await readLease(storeOf(context))).toMatchObject({ pid: process.pid });
    await publisher.close();
  });

  it("takes over from another host only after the lease expires", async () => {
    const context = contextWith();
    const until = context.clock.now() + 10_000;
    await writeLease(storeOf(context), { pid: 1, host: "elsewhere.example", until });
    await expect(openOutput(config, context)).rejects.toThrow("process 1 on elsewhere.example");
    await context.clock.advance(10_000);
    await (await openOutput(config, otherRoute(context))).publisher.close();
  });

  it("ignores an invalid lease", async () => {
    const context = contextWith();
    await storeOf(context).putMany([{ key: KEY, value: Buffer.from("[1.0]") }]);
    await (await openOutput(config, context)).publisher.close();
  });

  it("continues after a reconnect even if it could not release its lease", async () => {
    const context = contextWith();
    const first = await openOutput(config, context);
    storeOf(context).fail(new Error("unreachable"));
    await first.publisher.close();
    storeOf(context).fail(undefined);
    expect(await readLease(storeOf(context))).toMatchObject({ pid: process.pid });
    await (await openOutput(config, context)).publisher.close();
  });

  it("renews its lease while open, also after a store outage", async () => {
    const context = contextWith();
    const { publisher } = await openOutput(config, context);
    storeOf(context).fail(new Error("unreachable"));
    await context.clock.advance(5_000);
    storeOf(context).fail(undefined);
    await context.clock.advance(5_000);
    expect(await readLease(storeOf(context))).toMatchObject({ until: context.clock.now() + 15_000 });
    await publisher.close();
    expect(context.clock.pending).toBe(0);
  });

  it("does not aggregate until an expired lease is renewed", async () => {
    const context = contextWith();
    const { publisher } = await openOutput(config, context);
    storeOf(context).fail(new Error("unreachable"));
    await context.clock.advance(15_000);
    storeOf(context).fail(undefined);
    const late = publisher.send(batchFrom(['{"k":1}']), never);
    await expect(late).rejects.toMatchObject({ code: "MQB_AGGREGATE_LEASE_LOST", kind: "connection" });
    await context.clock.advance(5_000);
    await publisher.send(batchFrom(['{"k":1}']), never);
    await publisher.close();
  });

  it("does not release a lease that another process has taken", async () => {
    const context = contextWith();
    const { publisher } = await openOutput(config, context);
    await writeLease(storeOf(context), { pid: 1, host: "elsewhere.example", until: context.clock.now() + 60_000 });
    await publisher.close();
    expect(await readLease(storeOf(context))).toMatchObject({ id: "other" });
  });

  it("disconnects if another process holds the lease, without releasing it", async () => {
    const context = contextWith();
    const { publisher } = await openOutput(config, context);
    await writeLease(storeOf(context), { pid: 1, host: "elsewhere.example", until: context.clock.now() + 60_000 });
    await context.clock.advance(5_000);
    await expect(publisher.send(batchFrom(['{"k":1}']), never)).rejects.toMatchObject({
      code: "MQB_AGGREGATE_LEASE_LOST",
      kind: "connection",
    });
    await publisher.close();
    expect(await readLease(storeOf(context))).toMatchObject({ id: "other" });
  });
});
