import { randomUUID } from "node:crypto";
import { SQS } from "@aws-sdk/client-sqs";
import { expect, it, onTestFinished } from "vitest";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/aws");
const ORDERS = ['{"id":1,"customer":"a"}', '{"id":2,"customer":"b"}'];
const options = { timeout: 120_000 };

/** A shell in whose commands the names of queues and topics get a unique prefix, and a plain client. */
async function setUp(endpoint: string, account: string) {
  const id = randomUUID();
  const login = { AWS_REGION: "us-east-1", AWS_ACCESS_KEY_ID: "test-key", AWS_SECRET_ACCESS_KEY: "test-secret" };
  const SQS_URL = `https://sqs.us-east-1.amazonaws.com/${account}`;
  const shell = await createShell({ ...login, AWS_ENDPOINT_URL: endpoint, SQS: SQS_URL });
  await shell.dir.write("orders.jsonl", `${ORDERS.join("\n")}\n`);
  const credentials = { accessKeyId: login.AWS_ACCESS_KEY_ID, secretAccessKey: login.AWS_SECRET_ACCESS_KEY };
  const sqs = new SQS({ endpoint, region: login.AWS_REGION, credentials });
  async function createQueue(name: string, Attributes = {}): Promise<string> {
    const { QueueUrl } = await sqs.createQueue({ QueueName: `${id}-${name}`, Attributes });
    onTestFinished(async () => void (await sqs.deleteQueue({ QueueUrl })));
    return QueueUrl!;
  }
  async function take(QueueUrl: string) {
    const names = { MessageAttributeNames: ["All"], MessageSystemAttributeNames: ["All" as const] };
    const { Messages = [] } = await sqs.receiveMessage({ QueueUrl, MaxNumberOfMessages: 10, ...names });
    return Messages.sort((a, b) => (a.Body! < b.Body! ? -1 : 1));
  }
  const succeed = (text: string) => shell.succeed(text.replace(/(?<=\$SQS\/|sqs:\/\/|\d{12}:)/g, `${id}-`));
  return { id, sqs, createQueue, take, succeed, shell };
}

it("sends a file, and peeks, saves, restores and moves a dead-letter queue", options, async () => {
  const { sqs, createQueue, take, succeed } = await setUp(serverUrl("ELASTICMQ"), "000000000000");
  const [orders, dead] = [await createQueue("orders"), await createQueue("orders-dlq")];
  const MessageAttributes = { attempt: { DataType: "Number", StringValue: "3" } };
  await sqs.sendMessage({ QueueUrl: dead, MessageBody: "failed", MessageAttributes });
  const [peek] = await Promise.all([
    succeed('mqb copy "$SQS/orders-dlq" - --peek'),
    succeed('mqb copy orders.jsonl "$SQS/orders"'),
  ]);
  expect(peek.lines).toEqual(["failed"]);
  expect((await succeed('mqb copy "$SQS/orders-dlq" file:saved.jsonl --drain')).stderr.split("\n")[0]).toContain(
    "deletes the messages from queue",
  );
  await succeed('mqb copy file:saved.jsonl "$SQS/orders-dlq" --drain');
  await succeed(command('dlq" "$SQS/orders"'));
  expect(await take(orders)).toMatchObject([
    { Body: "failed", MessageAttributes },
    ...ORDERS.map((Body) => ({ Body })),
  ]);
  expect(await take(dead)).toEqual([]);
});

it("sends to a FIFO queue by its name", options, async () => {
  const { createQueue, take, succeed } = await setUp(serverUrl("ELASTICMQ"), "000000000000");
  const queue = await createQueue("orders.fifo", { FifoQueue: "true" });
  await succeed(command("orders.fifo"));
  expect((await take(queue)).map(({ Attributes }) => Attributes?.MessageGroupId)).toEqual(["a", "b"]);
});

it("publishes to a topic by its ARN", options, async () => {
  const endpoint = serverUrl("MOTO");
  const { id, createQueue, take, succeed } = await setUp(endpoint, "123456789012");
  const queue = await createQueue("subscriber");
  const authorization = "AWS4-HMAC-SHA256 Credential=test-key/20260101/us-east-1/sns/aws4_request";
  const sns = async (params: Record<string, string>) =>
    expect(
      (await fetch(endpoint, { method: "POST", headers: { authorization }, body: new URLSearchParams(params) })).ok,
    ).toBe(true);
  await sns({ Action: "CreateTopic", Name: `${id}-events` });
  const arn = (service: string, name: string) => `arn:aws:${service}:us-east-1:123456789012:${id}-${name}`;
  await sns({
    Action: "Subscribe",
    TopicArn: arn("sns", "events"),
    Protocol: "sqs",
    Endpoint: arn("sqs", "subscriber"),
  });
  await succeed(command("arn:aws:sns"));
  expect((await take(queue)).map(({ Body }) => JSON.parse(Body!).Message).sort()).toEqual(ORDERS);
});

it("unwraps SNS notifications, but not an application's body that resembles one", options, async () => {
  const { id, sqs, createQueue, shell } = await setUp(serverUrl("ELASTICMQ"), "000000000000");
  const QueueUrl = await createQueue("events");
  const notification = { Type: "Notification", MessageId: "1", TopicArn: "arn:aws:sns:r:1:t", Message: ORDERS[0] };
  const similar = JSON.stringify({ ...notification, customer: "b" });
  for (const MessageBody of [JSON.stringify(notification), similar]) await sqs.sendMessage({ QueueUrl, MessageBody });
  const { stderr } = await shell.succeed(`mqb copy "$SQS/${id}-events" 'fanout:?to=events.jsonl' --drain`);
  expect(stderr).toContain("unwrap_sns=false keeps the envelopes");
  expect((await shell.dir.read("events.jsonl")).trim().split("\n").sort()).toEqual([similar, ORDERS[0]]);
});

it("delays messages, and sets their attributes", options, async () => {
  const { id, sqs, createQueue, take, succeed, shell } = await setUp(serverUrl("ELASTICMQ"), "000000000000");
  const QueueUrl = await createQueue("orders");
  await Promise.all([
    succeed(`mqb copy orders.jsonl "$SQS/orders"'?delay_seconds=900&headers.customer=\${payload:customer}'`),
    shell.succeed(`mqb copy orders.jsonl 'sqs://${id}-orders?headers.n=\${payload:id}'`),
  ]);
  expect((await take(QueueUrl)).map(({ MessageAttributes }) => MessageAttributes?.["n"]?.StringValue)).toEqual([
    "1",
    "2",
  ]);
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ["All"] });
  expect(Attributes?.ApproximateNumberOfMessagesDelayed).toBe("2");
});

it("moves only the matching messages", options, async () => {
  const { sqs, createQueue, take, succeed } = await setUp(serverUrl("ELASTICMQ"), "000000000000");
  const [failed, retry] = [await createQueue("failed"), await createQueue("retry")];
  for (const MessageBody of ORDERS) await sqs.sendMessage({ QueueUrl: failed, MessageBody });
  await succeed(`mqb copy "$SQS/failed" "$SQS/retry" --filter "customer = 'a'"`);
  expect(await take(retry)).toMatchObject([{ Body: ORDERS[0] }]);
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl: failed, AttributeNames: ["All"] });
  expect(Attributes).toMatchObject({ ApproximateNumberOfMessages: "1", ApproximateNumberOfMessagesNotVisible: "0" });
  expect(await take(failed)).toMatchObject([{ Body: ORDERS[1] }]);
});

it("names AWS_ENDPOINT_URL if it leads to an S3 server", options, async () => {
  const { shell } = await setUp(new URL(serverUrl("MINIO")).origin, "000000000000");
  expect(await shell.run('mqb copy "$SQS/orders" - --drain --consume')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("set AWS_ENDPOINT_URL_S3 instead"),
  });
});
