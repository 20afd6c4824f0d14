import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { freePort, httpStub } from "@mqb/testkit";
import kafkajs from "kafkajs";
import { MongoClient } from "mongodb";
import { expect, onTestFinished } from "vitest";
import { requiredEnv, uniqueName } from "../dead-letters/support.ts";
import { nested } from "./cases.ts";
import { decodeFramed, varint } from "./format-cases.ts";
import { type Cases, refusal, start, untilListening } from "./harness.ts";

const MEBIBYTE = 1024 ** 2;
const ONE_ROW = { "in.jsonl": '{"id":1}\n' };

/** Publishes a Bridge message of `size` bytes, and returns the status of the call. */
async function publish(port: number, size: number): Promise<string> {
  const payloadSize = size - 1 - varint(size).length;
  const message = Buffer.concat([varint(10), varint(payloadSize), Buffer.alloc(payloadSize, "x")]);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);

  const session = connect(`http://127.0.0.1:${port}`);
  onTestFinished(() => session.destroy());
  const headers = { ":method": "POST", ":path": "/mqbridge.Bridge/Publish", "content-type": "application/grpc" };
  const call = session.request({ ...headers, te: "trailers" });
  call.end(Buffer.concat([prefix, message])).resume();
  const [response] = (await once(call, "response")) as IncomingHttpHeaders[];
  const [status] = "grpc-status" in response! ? [response] : ((await once(call, "trailers")) as IncomingHttpHeaders[]);
  return `${String(status!["grpc-status"])}: ${decodeURIComponent(String(status!["grpc-message"]))}`;
}

/** Sends a document to the admin API's `check`, which must reject it with `status`, and then a valid one. */
async function rejectedCheck(status: number, document: string): Promise<string> {
  const port = await freePort();
  const routes = { idle: { from: "memory:idle", to: "null:" } };
  start({ "mqb.yaml": JSON.stringify({ ui_addr: `127.0.0.1:${port}`, routes }) }, "run", "--no-metrics");
  await untilListening(port);
  const check = (text: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/api/v1/check`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ document: text }),
    });

  const response = await check(document);
  const error = await response.text();
  expect(response.status, error).toBe(status);
  expect((await check(JSON.stringify({ routes }))).status).toBe(200);
  return error;
}

/** The test is the client or the server of mqb. */
export const PEER_CASES: Cases = {
  async "gRPC message"(limit) {
    const port = await freePort();
    start({}, "copy", `grpc://127.0.0.1:${port}?server_mode=true`, "null:");
    await untilListening(port);
    const error = await publish(port, limit + 1);
    expect(await publish(port, limit)).toMatch(/^0:/);
    return error;
  },
  async "Response to an HTTP target"(limit) {
    await using server = await httpStub(() => ({ body: Buffer.alloc(limit + 1) }));
    return await refusal(ONE_ROW, "copy", "in.jsonl", server.url);
  },
  async "Response of an API"(limit) {
    await using registry = await httpStub(() => ({ body: Buffer.alloc(limit + 1) }));
    return await decodeFramed(registry.url, varint(0));
  },
  async "Redirects of a download"(limit) {
    await using server = await httpStub(({ path }) => {
      const redirects = parseInt(path.slice(1), 10);
      return redirects > limit ? { body: "{}\n" } : { status: 302, headers: { location: `/${redirects + 1}.jsonl` } };
    });
    return await refusal({}, "copy", `${server.url}/0.jsonl`, "null:");
  },
  "Request to the admin API": (limit) => rejectedCheck(413, "#".repeat(limit + 1 - '{"document":""}'.length)),
  async "Submitted configuration"(limit) {
    expect(await rejectedCheck(400, `routes: {a: {steps: [${"0,".repeat(3000)}0]}}`)).toContain("3000 values");
    return await rejectedCheck(400, "#".repeat(limit + 1));
  },
};

/** These need a real server, so they are in the integration tier. */
export const SERVER_CASES: Cases = {
  "Depth of a MongoDB document"(limit) {
    const url = requiredEnv("MQB_TEST_MONGODB_URL");
    const database = uniqueName();
    onTestFinished(async () => {
      await using client = new MongoClient(url);
      await client.db(database).dropDatabase();
    });
    const target = `${url}/${database}?authSource=admin&collection=deep`;
    return refusal({ "in.jsonl": `${nested(limit + 1)}\n` }, "copy", "in.jsonl", target);
  },
  async "Kafka record batch"(limit) {
    const broker = requiredEnv("MQB_TEST_KAFKA_URL");
    const topic = uniqueName();
    const kafka = new kafkajs.Kafka({ brokers: [broker], logLevel: kafkajs.logLevel.NOTHING });
    const [admin, producer] = [kafka.admin(), kafka.producer()];
    await Promise.all([admin.connect(), producer.connect()]);
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
    onTestFinished(async () => {
      await admin.deleteTopics({ topics: [topic] });
      await Promise.all([admin.disconnect(), producer.disconnect()]);
    });

    // The records' own headers take the batch past the limit.
    const messages = new Array<{ value: Buffer }>(limit / MEBIBYTE).fill({ value: Buffer.alloc(MEBIBYTE) });
    await producer.send({ topic, messages, compression: kafkajs.CompressionTypes.GZIP });
    return await refusal({}, "copy", `kafka://${broker}/${topic}`, "null:", "--drain");
  },
};
