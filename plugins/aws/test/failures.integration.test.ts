import { errors, Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { Server, send, testBridge } from "./servers.ts";

const server = new Server("MQB_TEST_ELASTICMQ_URL");
const bodiesIn = async (url: string) => (await server.takeAll(url)).map(({ Body }) => Body);
const INVALID = errors.REJECTED({ target: "the sink" });

/** A queue with three messages, and its dead-letter queue. */
async function redrivenQueue(maxReceiveCount: number) {
  const { queue_url: dead } = await server.queue();
  const deadLetterTargetArn = await server.attribute(dead, "QueueArn");
  const queue = await server.queue({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount }) });
  for (const MessageBody of ["a", "invalid", "b"])
    await server.sqs.sendMessage({ QueueUrl: queue.queue_url, MessageBody });
  return { dead, queue: { ...queue, wait_time_seconds: 0 } };
}

describe("a queue with a redrive policy", () => {
  it("moves a dropped message to the dead-letter queue without passing it to the route again", async () => {
    const { queue, dead } = await redrivenQueue(3);
    const { sink, drain } = testBridge();
    sink.failWhen((message) => (message.text() === "invalid" ? INVALID : undefined));
    await drain(queue);
    expect(sink.sends.flatMap((batch) => [...batch])).toHaveLength(3);
    await expect.poll(() => server.attribute(dead, "ApproximateNumberOfMessages"), { timeout: 10_000 }).toBe("1");
    expect(await bodiesIn(dead)).toEqual(["invalid"]);
    expect(await bodiesIn(queue.queue_url)).toEqual([]);
  });

  it("moves a message on which the output keeps failing, and no other", async () => {
    const { queue, dead } = await redrivenQueue(2);
    const { sink, route, log } = testBridge();
    sink.failWhen((message) => (message.text() === "invalid" ? new Error("HTTP 500") : undefined));
    await route(queue).start();

    await expect.poll(() => bodiesIn(dead)).toEqual(["invalid"]);
    await sink.collected(2);
    expect(sink.messages.map((message) => message.text()).sort()).toEqual(["a", "b"]);
    expect(log.at("warn")).toContainEqual(expect.stringContaining("moves to its dead-letter queue"));
  });

  it("uses the last receive of only one message in a restart loop", async () => {
    const { queue } = await redrivenQueue(3);
    for (let run = 0; run < 3; run++) {
      const { sink, route } = testBridge();
      sink.failWhen(() => INVALID);
      const failing = route(queue, { on_error: "fail" });
      await failing.start();
      await failing.done;
    }
    expect((await testBridge().drain(queue)).length).toBeGreaterThanOrEqual(2);
  });

  it("is reported when a failing run has used the last receive of a message", async () => {
    const { queue } = await redrivenQueue(1);
    const { sink, route, log } = testBridge();
    sink.failWhen((message) => (message.text() === "invalid" ? INVALID : undefined));
    const failing = route(queue, { on_error: "fail" });
    await failing.start();
    await failing.done;
    expect(log.at("warn")).toContainEqual(expect.stringContaining("have reached maxReceiveCount"));
  });
});

describe("the output blames the message for", () => {
  it("a body above the limit of the server", async () => {
    const queue = await server.queue();
    const bodies = ["a", "x".repeat(1024 * 1024 - 100), "b"];
    const result = await send(
      queue,
      bodies.map((body) => new Message(body)),
    );
    expect([...result.errors]).toMatchObject([[1, { code: "MQB_MESSAGE_TOO_LARGE" }]]);
    expect((await bodiesIn(queue.queue_url)).sort()).toEqual(["a", "b"]);
  });
});
