import { createBridge, createRegistry, type Route } from "@mqb/core";
import { errors } from "@mqb/sdk";
import { CollectingPublisher, eventually, fakePlugin } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import plugin from "../src/index.ts";
import { durableName } from "../src/subjects.ts";
import { Endpoints } from "./endpoints.ts";
import { freshName, NATS_URL, withServer } from "./servers.ts";
import { TestStream } from "./test-stream.ts";

async function start(config: object, sink = new CollectingPublisher()): Promise<Route> {
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: sink } })]);
  const defaults = { output: { sink: {} }, startup_timeout_ms: 60_000, reconnect_interval_ms: 10 };
  const route = createBridge({ registry, baseDir: temporaryBaseDir() }).route("r", { ...defaults, ...config } as never);
  onTestFinished(async () => void (await route.stop({ graceMs: 0 })));
  await route.start();
  return route;
}

const deletionReported = (route: Route) =>
  eventually(() => route.status().error?.includes("was deleted") ?? false, "the error", 20_000);

await withServer("nats", NATS_URL, () => {
  it.each([
    { subject: ">", limits: { max_msgs: 2 }, lost: 3 },
    { subject: ">", limits: { max_msgs: 5 }, lost: 0 },
    { subject: ">", limits: { max_msgs_per_subject: 1 }, lost: 0 },
    { subject: "other", limits: { max_msgs: 2 }, lost: 0 },
  ])("counts the unread messages that the stream removed, once: %j", async ({ subject, limits, lost }) => {
    await using fixture = await TestStream.with(1);
    const { stream } = fixture;
    await fixture.client.api(`STREAM.UPDATE.${stream}`, { name: stream, subjects: [`${stream}.>`], ...limits });
    const input = { nats: { ...fixture.config, subject: `${stream}.${subject}` } };
    const drain = async () =>
      (await (await start({ input, exit_on_empty: true }, new CollectingPublisher())).done).accounting.dropped;
    expect(await drain()).toBe(0);

    await fixture.publish(["1", "2", "3", "4", "5"]);
    expect([await drain(), await drain()]).toEqual([lost, 0]);
  });

  it("counts expired messages once, although the stream stays empty", async () => {
    await using fixture = await TestStream.with(1);
    const { stream, client } = fixture;
    const input = { nats: { ...fixture.config, subject: `${stream}.>` } };
    const drain = async () =>
      (await (await start({ input, exit_on_empty: true }, new CollectingPublisher())).done).accounting.dropped;
    expect(await drain()).toBe(0);

    await client.api(`STREAM.UPDATE.${stream}`, { name: stream, subjects: [`${stream}.>`], max_age: 100_000_000 });
    await fixture.publish(["1", "2"]);
    await expect.poll(() => client.api(`STREAM.INFO.${stream}`)).toMatchObject({ state: { messages: 0 } });
    expect([await drain(), await drain()]).toEqual([2, 0]);
  });

  it("counts the messages that the stream removes while the target is slow", async () => {
    await using fixture = await TestStream.with(1);
    const { stream } = fixture;
    const sink = new CollectingPublisher();
    sink.stall();
    const route = await start(
      { input: { nats: { ...fixture.config, subject: `${stream}.>`, prefetch_count: 1 } } },
      sink,
    );
    await eventually(() => route.status().accounting.received === 1, "the first message");

    await fixture.publish(["1", "2", "3", "4", "5"]);
    // Remove them in one step, because the removal of an unacked message lets the server deliver the next one.
    await fixture.client.api(`STREAM.UPDATE.${stream}`, { name: stream, subjects: [`${stream}.>`], max_msgs: 2 });
    sink.release();
    await expect.poll(() => sink.messages.at(-1)?.text()).toBe("5");
    expect(route.status().accounting.dropped).toBeGreaterThan(0);
    expect(route.status().accounting.dropped + sink.messages.length).toBe(6);
  });

  it("a drain does not publish to an interest stream without a consumer", async () => {
    await using fixture = await TestStream.with(0);
    const { stream } = fixture;
    await fixture.client.api(`STREAM.DELETE.${stream}`);
    await fixture.client.api(`STREAM.CREATE.${stream}`, {
      name: stream,
      subjects: [`${stream}.>`],
      retention: "interest",
    });
    await using endpoints = new Endpoints({ drain: {} });
    await expect(endpoints.output(fixture.config)).rejects.toThrow("interest retention and no consumer");
  });

  it("terminates a dropped message, so that the server publishes an advisory", async () => {
    await using fixture = await TestStream.with(3);
    const advisories = await fixture.client.collect(`$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.${fixture.stream}.*`);
    const sink = new CollectingPublisher();
    sink.failWhen((message) => (message.text() === "1" ? errors.REJECTED({ target: "the sink" }) : undefined));
    await (await start({ input: { nats: fixture.config }, exit_on_empty: true }, sink)).done;
    await eventually(() => advisories.length > 0, "the advisory", 10_000);
    expect(advisories.map(({ payload }) => JSON.parse(String(payload)))).toMatchObject([{ stream_seq: 2 }]);
    expect(await fixture.consumer()).toMatchObject({ num_ack_pending: 0, num_pending: 0 });
  });

  describe("a missing stream or consumer", () => {
    it("is created when a continuous input starts, with its wildcard subject", async () => {
      await using fixture = await TestStream.with(0);
      const { stream, client } = fixture;
      await client.api(`STREAM.DELETE.${stream}`);
      const route = await start({ input: { nats: { url: NATS_URL, stream, subject: `other${stream}.*` } } });
      const config = { subjects: [`other${stream}.*`], max_msgs: -1, max_bytes: -1 };
      expect(await client.api(`STREAM.INFO.${stream}`)).toMatchObject({ config });
      await route.stop();
    });

    it("is not created by a drain", async () => {
      const stream = freshName();
      const input = { nats: { url: NATS_URL, stream, subject: `${stream}.a` } };
      await expect(start({ input, exit_on_empty: true })).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
    });

    it.each(["STREAM", "CONSUMER"])("is not created again by a running input after %s.DELETE", async (kind) => {
      await using fixture = await TestStream.with(0);
      const { stream, subject } = fixture;
      const route = await start({ input: { nats: fixture.config } });
      await expect.poll(() => fixture.consumer()).toMatchObject({ num_waiting: 1 });
      await fixture.client.api(
        `${kind}.DELETE.${kind === "STREAM" ? stream : `${stream}.${durableName(stream, subject)}`}`,
      );
      await deletionReported(route);
    });

    it("is not created again by a running output, which resumes after the repair", async () => {
      await using from = await TestStream.with(0);
      await using to = await TestStream.with(0);
      const route = await start({ input: { nats: from.config }, output: { nats: to.config } });
      await to.client.api(`STREAM.DELETE.${to.stream}`);
      await from.publish(["a"]);
      await deletionReported(route);
      await to.client.api(`STREAM.CREATE.${to.stream}`, { name: to.stream, subjects: [to.subject] });
      await eventually(() => route.status().accounting.delivered === 1, "the delivery", 20_000);
    });
  });
});
