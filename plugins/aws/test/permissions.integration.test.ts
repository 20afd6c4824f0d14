import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { Message } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { expect, it, onTestFinished } from "vitest";
import { Server, send, testBridge } from "./servers.ts";

const elasticmq = new Server("MQB_TEST_ELASTICMQ_URL");
const moto = new Server("MQB_TEST_MOTO_URL");

/** The permissions that the connector page lists. */
const SOURCE = ["ReceiveMessage", "DeleteMessage", "ChangeMessageVisibility"];

/** Neither emulator enforces IAM policies, so a proxy denies all other actions. Returns its URL. */
async function allowOnly(server: Server, actions: readonly string[]): Promise<string> {
  const proxy = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      const body = Buffer.concat(chunks);
      // SQS uses the JSON protocol, and SNS the query protocol.
      const sqsAction = request.headers["x-amz-target"]?.toString().replace("AmazonSQS.", "");
      const action = sqsAction ?? new URLSearchParams(body.toString()).get("Action")!;

      // A batch needs the permission of its single form.
      if (!actions.includes(action.replace(/Batch$/, ""))) {
        const json = JSON.stringify({ __type: "com.amazonaws.sqs#AccessDenied", message: "denied" });
        const xml = "<ErrorResponse><Error><Code>AuthorizationError</Code></Error></ErrorResponse>";
        response.writeHead(403).end(sqsAction ? json : xml);
        return;
      }

      const upstream = forward(server.url, { method: "POST", headers: request.headers, agent: false }, (reply) => {
        reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
      });
      upstream.on("error", () => response.destroy()).end(body);
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

it("writes and drains a queue with the minimal permissions, and warns of what it cannot see", async () => {
  const queue = await elasticmq.queue();
  const sent = await send({ ...queue, endpoint_url: await allowOnly(elasticmq, ["SendMessage"]) }, [new Message("a")]);
  expect(sent.errors.size).toBe(0);

  const { drain, log } = testBridge();
  const messages = await drain({ ...queue, endpoint_url: await allowOnly(elasticmq, SOURCE) });
  expect(messages.map((message) => message.text())).toEqual(["a"]);
  expect(log.text()).toMatch(/attributes of .* cannot be read.*may leave messages in the queue/);
  expect(await elasticmq.attribute(queue.queue_url, "ApproximateNumberOfMessagesNotVisible")).toBe("0");
});

it("leaves a dropped message to a redrive policy that it may not read", async () => {
  const dead = await elasticmq.queue();
  const deadLetterTargetArn = await elasticmq.attribute(dead.queue_url, "QueueArn");
  const queue = await elasticmq.queue({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 3 }) });
  await send(queue, [new Message("invalid")]);

  const handler = (): never => {
    throw errors.REJECTED({ target: "the handler" });
  };
  const input = { ...queue, endpoint_url: await allowOnly(elasticmq, SOURCE), wait_time_seconds: 0 };
  await testBridge().route(input, { on_error: "drop", handler }).start();
  await expect.poll(() => elasticmq.attribute(dead.queue_url, "ApproximateNumberOfMessages")).toBe("1");
});

it("publishes to a topic with only sns:Publish", async () => {
  const queue = await moto.queue();
  const { TopicArn } = await moto.sns.createTopic({ Name: queue.queue_url.split("/").at(-1) });
  const Endpoint = await moto.attribute(queue.queue_url, "QueueArn");
  await moto.sns.subscribe({ TopicArn, Protocol: "sqs", Endpoint, Attributes: { RawMessageDelivery: "true" } });

  const { queue_url, ...login } = queue;
  const output = { ...login, topic_arn: TopicArn, endpoint_url: await allowOnly(moto, ["Publish"]) };
  expect((await send(output, [new Message("a")])).errors.size).toBe(0);
  expect((await moto.takeAll(queue_url)).map(({ Body }) => Body)).toEqual(["a"]);
});
