import { createBridge, createRegistry } from "@mqb/core";
import { openSender } from "@mqb/bridge";
import standard from "@mqb/standard";
import { FaultProxy } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { amqp, kafka, nats } from "./brokers.ts";
import { PLUGINS } from "./routes.ts";

const registry = createRegistry([...new Set([...PLUGINS, standard])]);
const NEVER_FULL = { buffer: { max_messages: 1000, max_delay_ms: 3_600_000 } };
const LIMITER = { limiter: { messages_per_second: 2000 } };

describe.each([
  ["amqp", amqp],
  ["kafka", kafka],
  ["nats", nats],
] as const)("a sender to %s", (type, broker) => {
  it.each([
    [200, []],
    [30, [NEVER_FULL, LIMITER]],
  ])("delivers the %i sends that are pending at close, without a warning (%j)", async (count, middlewares) => {
    const warn = vi.spyOn(process, "emitWarning");
    const channel = await broker.open(onTestFinished);
    const sender = await openSender(createBridge({ registry }), { ...channel.output, middlewares } as never);

    const { signal } = new AbortController();
    let accepted = 0;
    const sends = Array.from({ length: count }, (_, n) => sender.send(`${n}`, { signal }).then(() => accepted++));
    await sender.close({ graceMs: 60_000 });

    expect(accepted).toBe(count);
    await Promise.all(sends);
    expect(warn.mock.calls.join()).not.toContain("MaxListeners");
    expect(await channel.read(count)).toHaveLength(count);
  });

  it("starts with a route while the broker is down, and every send that resolves arrives", async () => {
    const channel = await broker.open(onTestFinished);
    const { url } = channel.output[type] as { url: string };
    const port = Number(/:(\d+)(?:\/|$)/.exec(url)?.[1]);
    const proxy = await FaultProxy.to({ host: "127.0.0.1", port });
    onTestFinished(() => proxy.close());
    const proxied = (endpoint: object) =>
      JSON.parse(JSON.stringify(endpoint).replace(`:${port}`, `:${proxy.address.port}`));
    await proxy.refuse();

    const bridge = createBridge({ registry });
    onTestFinished(async () => void (await bridge.stop()));
    const received = new Set<string>();
    const config = { input: proxied(channel.input), startup_timeout_ms: 0, reconnect_interval_ms: 50 };
    const route = bridge.route("r", config, {
      unreachable: "keep",
      handler: (message) => void received.add(message.text()),
    });
    expect(await route.start()).toBe("connecting");
    const sender = await openSender(bridge, proxied(channel.output), { unreachable: "keep" });
    await expect(sender.send("early")).rejects.toMatchObject({ kind: "connection" });

    await proxy.accept();
    await expect.poll(() => route.state).toBe("running");
    await sender.send("first");
    await expect.poll(() => route.status().accounting).toMatchObject({ received: 1, inFlight: 0 });

    const accepted: string[] = [];
    const send = (text: string) => sender.send(text).then(() => accepted.push(text));
    const interrupted = Promise.allSettled(Array.from({ length: 20 }, (_, n) => send(`${n}`)));
    proxy.disconnect();
    await interrupted;
    await Promise.all([send("last"), sender.close({ graceMs: 60_000 })]);
    await expect.poll(() => accepted.filter((text) => !received.has(text))).toEqual([]);
  });
});
