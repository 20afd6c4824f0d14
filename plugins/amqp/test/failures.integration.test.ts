import { errors } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { amqp, createQueue, createRoute, drain, takeBodies, temporaryName, withChannel } from "./broker.ts";

const QUORUM = { "x-queue-type": "quorum" };
const inspect = (queue: string) => withChannel((channel) => channel.queueDeclare(queue, { passive: true }));

describe("a rejected message", () => {
  it.each([{}, QUORUM])("goes to the dead-letter exchange of its queue %j", async (type) => {
    const [dead, bound] = [await createQueue(), await createQueue()];
    const args = { ...type, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead };
    const [routable, unroutable] = [JSON.stringify({ k: bound }), JSON.stringify({ k: temporaryName() })];
    const queue = await createQueue(args, [routable, unroutable, routable]);
    await drain({ input: amqp({ queue }), output: amqp({ routing_key: "${payload:k}" }) });
    await expect.poll(() => inspect(dead), { timeout: 10_000 }).toMatchObject({ messageCount: 1 });
    expect(await takeBodies(dead)).toEqual([unroutable]);
    expect(await takeBodies(bound)).toEqual([routable, routable]);
    expect(await takeBodies(queue)).toEqual([]);
  });
});

describe("a route without a letter file that fails in every run", () => {
  it("warns that it uses up the delivery limit of a quorum queue", async () => {
    const queue = await createQueue(QUORUM, ["a"]);
    const warnings = [];
    for (let run = 0; run < 2; run++) {
      const { route, sink, log } = createRoute({ input: amqp({ queue }), on_error: "fail" }, undefined, {
        letterFile: false,
      });
      sink.failWhen(() => errors.REJECTED({ target: "the sink" }));
      await route.start();
      await route.done;
      warnings.push(log.at("warn").filter((message) => message.includes("delivery limit")));
    }
    expect(warnings).toEqual([
      [expect.stringContaining("after their first delivery")],
      [expect.stringContaining("after up to 2 deliveries")],
    ]);
  });
});

describe("a missing queue", () => {
  it("is not created by a drain", async () => {
    const queue = temporaryName();
    await expect(drain({ input: amqp({ queue }) })).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
    await expect(inspect(queue)).rejects.toThrow(/NOT_FOUND/);
  });

  it.each(["input", "output"])("is not created again by a running %s, which resumes after the repair", async (side) => {
    const [from, to] = [await createQueue(QUORUM), await createQueue(QUORUM)];
    const queue = side === "input" ? from : to;
    const publish = () => withChannel((channel) => channel.basicPublish("", from, "a"));
    const { route } = createRoute({
      input: amqp({ queue: from }),
      output: amqp({ queue: to }),
      reconnect_interval_ms: 10,
    });
    await route.start();
    await withChannel((channel) => channel.queueDelete(queue));
    if (side === "output") await publish();
    await eventually(() => route.status().error?.includes("was deleted") ?? false, "the error", 10_000);
    await withChannel((channel) => channel.queueDeclare(queue, { durable: true }, QUORUM));
    if (side === "input") await publish();
    await expect.poll(() => inspect(to), { timeout: 10_000 }).toMatchObject({ messageCount: 1 });
  });
});
