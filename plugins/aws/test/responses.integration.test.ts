// Responses that no emulator produces, from a scripted HTTP server.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { errors as sdkErrors } from "@mqb/sdk";
import { FakeClock, fakeContext, messages } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { LOGIN, send, testBridge } from "./servers.ts";

const BODY = { Body: "a", MD5OfBody: createHash("md5").update("a").digest("hex") };
const denied = { __type: "com.amazonaws.sqs#AccessDenied", message: "denied" };

async function scripted(responses: Record<string, object>) {
  const requests: { action: string; body: unknown; authorization: string }[] = [];
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const action = String(request.headers["x-amz-target"]).replace("AmazonSQS.", "");
    requests.push({ action, body: await json(request), authorization: request.headers.authorization! });
    const body = responses[action] ?? {};
    response.writeHead("__type" in body ? 403 : 200).end(JSON.stringify(body));
  };
  const server = createServer((request, response) => void respond(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const endpoint_url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { requests, address: { endpoint_url, queue_url: "https://sqs.eu-north-1.amazonaws.com/1/q" } };
}

it("connects through a proxy", async () => {
  const { address, requests } = await scripted({});
  const config = { ...LOGIN, queue_url: "http://sqs.invalid/1/q", endpoint_url: "http://sqs.invalid" };
  const { errors } = await send({ ...config, proxy: address.endpoint_url }, messages(1));
  expect([errors.size, requests.at(-1)!.action]).toEqual([0, "SendMessageBatch"]);
});

it("sends to the host of the queue URL without printing warnings", async () => {
  const { address } = await scripted({});
  using warn = vi.spyOn(console, "warn");
  const { errors } = await send(
    { ...LOGIN, region: "eu-north-1", queue_url: `${address.endpoint_url}/1/q` },
    messages(1),
  );
  expect([errors.size, warn.mock.calls]).toEqual([0, []]);
});

it("classifies each failed entry, and needs no permission to read attributes", async () => {
  const Failed = [
    { Id: "3", Code: "InvalidParameterValue", Message: "bad value", SenderFault: true },
    { Id: "5", Code: "KMS.AccessDeniedException", SenderFault: true },
    { Id: "7", Code: "InternalError", SenderFault: false },
  ];
  const { address } = await scripted({ GetQueueAttributes: denied, SendMessageBatch: { Failed } });
  const { errors } = await send({ ...LOGIN, ...address }, messages(10));
  expect([...errors]).toMatchObject([
    [3, { kind: "permanent", message: expect.stringContaining("InvalidParameterValue: bad value") }],
    [5, { kind: "connection" }],
    [7, { kind: "retryable" }],
  ]);
});

it.each([
  ["AccessDenied", "MQB_PERMISSION_DENIED"],
  ["ExpiredToken", "MQB_AUTH_FAILED"],
  ["InvalidParameterValue", "MQB_UNAVAILABLE"],
])("does not blame the message for %s", async (name, code) => {
  const { address } = await scripted({ SendMessageBatch: { __type: `com.amazonaws.sqs#${name}`, message: "no" } });
  const { errors } = await send({ ...LOGIN, ...address }, messages(1));
  expect(errors.get(0)).toMatchObject({ code, kind: "connection" });
});

it("drains until a dropped message has used its receives, even if the approximate count of the queue is 0", async () => {
  const maxReceiveCount = 10;
  let receives = 0;
  let isVisible = true;
  const RedrivePolicy = JSON.stringify({ maxReceiveCount });
  const { address } = await scripted({
    GetQueueAttributes: { Attributes: { RedrivePolicy, ApproximateNumberOfMessages: "0" } },
    get ReceiveMessage() {
      if (!isVisible || receives === maxReceiveCount) return {};
      isVisible = false;
      receives += 1;
      const Attributes = { ApproximateReceiveCount: String(receives) };
      return { Messages: [{ ...BODY, MessageId: "dropped", ReceiptHandle: "handle", Attributes }] };
    },
    get ChangeMessageVisibilityBatch() {
      isVisible = true;
      return {};
    },
  });
  const { sink, drain } = testBridge();
  sink.failWhen(() => sdkErrors.REJECTED({ target: "the sink" }));

  await drain({ ...LOGIN, ...address });
  expect(receives).toBe(maxReceiveCount);
});

it("signs with credentials from the environment and the region of the queue", async () => {
  vi.stubEnv("AWS_PROFILE", undefined).stubEnv("AWS_ACCESS_KEY_ID", "FROMENV").stubEnv("AWS_SECRET_ACCESS_KEY", "s");
  onTestFinished(() => void vi.unstubAllEnvs());
  const { address, requests } = await scripted({});
  await send(address, messages(1));
  expect(requests[0]!.authorization).toMatch(/Credential=FROMENV\/\d+\/eu-north-1\/sqs/);
});

it("extends the visibility of messages in flight, and survives an expired receipt handle", async () => {
  const { address, requests } = await scripted({
    GetQueueAttributes: { Attributes: { VisibilityTimeout: "60" } },
    ReceiveMessage: { Messages: [{ ...BODY, MessageId: "1", ReceiptHandle: "handle" }] },
    DeleteMessageBatch: { Failed: [{ Id: "0", Code: "ReceiptHandleIsInvalid", SenderFault: true }] },
  });
  const clock = new FakeClock();
  const context = fakeContext({ side: "input", clock });
  const consumer = await plugin.endpoints!["aws"]!.input!.open(schema.parse({ ...LOGIN, ...address }), context);
  onTestFinished(() => consumer.close());
  const delivery = await consumer.receive(10, context.signal);
  await clock.advance(20_000);
  await delivery.commit();
  expect(requests.slice(3)).toMatchObject([
    { action: "ChangeMessageVisibilityBatch", body: { Entries: [{ ReceiptHandle: "handle", VisibilityTimeout: 60 }] } },
    { action: "DeleteMessageBatch" },
  ]);
  expect(consumer.status!()).toMatchObject({ healthy: true, details: { expired_receipt_handles: 1 } });
  expect(context.log.text()).toContain("expired");
});
