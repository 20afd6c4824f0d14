import { drainReadOnly } from "@mqb/testkit";
import { AckPolicy, connect, headers, RetentionPolicy } from "nats";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { freshName, NATS_URL, withServer } from "./servers.ts";

await withServer("nats", NATS_URL, () => {
  it("a dry run reads a work queue without creating or using a consumer", async () => {
    const connection = await connect({ servers: NATS_URL });
    const manager = await connection.jetstreamManager();
    const stream = freshName();
    const subject = `${stream}.a`;
    await manager.streams.add({ name: stream, subjects: [`${stream}.>`], retention: RetentionPolicy.Workqueue });
    onTestFinished(async () => {
      await manager.streams.delete(stream);
      await connection.close();
    });
    const sent = headers();
    sent.set("kind", "order");
    for (const name of ["a", "other", "a"])
      await connection.jetstream().publish(`${stream}.${name}`, name, { headers: sent });
    const read = async (options = {}) => {
      const messages = await drainReadOnly([plugin], { nats: { url: NATS_URL, stream, subject, ...options } });
      return messages.map((message) => `${message.text()} ${message.metadata.get("kind")}`);
    };

    expect(await read()).toEqual(["a order", "a order"]);
    expect((await manager.streams.info(stream)).state).toMatchObject({ messages: 3, consumer_count: 0 });

    const consumer = { durable_name: "d", filter_subject: subject, ack_policy: AckPolicy.Explicit, max_deliver: 1 };
    await manager.consumers.add(stream, consumer);
    expect(await read({ durable: "d" })).toHaveLength(2);
    expect(await manager.consumers.info(stream, "d")).toMatchObject({ num_pending: 2, delivered: { consumer_seq: 0 } });
  });
});
