import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { create, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { type Metadata, ServerCredentials, status } from "@grpc/grpc-js";
import { ACK, idFromBytes, isEndOfInput, Message, NACK, reply } from "@mqb/core";
import { parseProto } from "@mqb/protobuf";
import type {} from "@mqb/sdk/unstable";
import { FakeClock, recordingLogger, testCertificates } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { schema } from "../src/config.ts";
import type { GrpcConfig } from "../src/index.ts";
import {
  consume,
  contextOf,
  endpoint,
  listen,
  NEVER,
  openInput,
  openOutput,
  PROTO,
  send,
  serve,
  take,
} from "./support.ts";

const method = (name: string, url = "127.0.0.1:1") => ({
  url,
  proto_path: PROTO,
  service_name: "e.S",
  method_name: name,
});
/** An encoded event with an id from 1 to 127. */
const event = (id: number) => Buffer.from([8, id]);
const json = (...texts: string[]) => texts.map((text) => new Message(text));

describe("startup", () => {
  it.each<[typeof openInput | typeof openOutput, GrpcConfig, string[]]>([
    [openInput, method("Upload"), ["e.S/Upload", "client streaming is not supported"]],
    [openInput, method("Chat"), ["e.S/Chat", "bidirectional"]],
    [openOutput, method("Tail"), ["e.S/Tail", "server streaming"]],
    [openInput, { ...method("Tail", "127.0.0.1:0"), server_mode: true }, ["not supported by a server"]],
    [openInput, method("M"), ["e.S/M", "they define e.S/Get"]],
    [openInput, { ...method("Get"), descriptor_set_path: "nowhere.bin" }, ["nowhere.bin"]],
    [openInput, { ...method("Get"), request: { typo: 1 } }, ["grpc.request", "typo"]],
    [openOutput, { ...method("Get"), metadata: { a: "sécret" } }, ['metadata "a" is invalid']],
  ])("rejects case %#", async (open, config, parts) => {
    const error = await open(config).catch((thrown: unknown) => thrown);
    for (const part of parts) expect(error).toMatchObject({ kind: "config", message: expect.stringContaining(part) });
  });
});

describe("a dynamic input", () => {
  it("delivers a unary response from a descriptor set, and ends after it was acked", async () => {
    const url = await serve({ "/e.S/Get": { unary: ({ request }, done) => done(null, request) } });
    const file = [parseProto("events.proto", readFileSync(PROTO, "utf8"))];
    const bytes = [...toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }))];
    const request = { event_id: 2n ** 63n - 1n, at: "2024-01-01T00:00:00Z" };
    const consumer = await openInput({ ...method("Get", url), proto_path: null, descriptor_set_bytes: bytes, request });
    await (await consumer.receive(1, NEVER)).commit([NACK]);
    expect((await take(consumer, 1))[0]!.text()).toBe('{"eventId":"9223372036854775807","at":"2024-01-01T00:00:00Z"}');
    await expect(consumer.receive(1, NEVER)).rejects.toMatchObject({ kind: "end" });
  });

  it("delivers every response that precedes an error, and counts an undecodable one", async () => {
    const url = await serve({
      "/e.S/Tail": {
        serverStream: (call) => {
          for (let i = 0; i < 5000; i++) call.write(i === 7 ? Buffer.from([0xff]) : event(1));
          call.emit("error", { code: status.UNAVAILABLE, details: "restarting" });
        },
      },
    });
    const { accounting } = contextOf("input");
    const consumer = await openInput(method("Tail", url), { accounting });
    const received = await take(consumer, 4999);
    await expect(consumer.receive(1, NEVER)).rejects.toMatchObject({ kind: "connection" });
    expect(accounting.snapshot().rejected).toBe(1);
    const hash = createHash("sha256").update("mqbridge.dynamic-response.v1\0e.S\0Tail\0\0\0\0\0\0\0\0\x01\x08\x01");
    expect(received[1]!.id).toBe(idFromBytes(hash.digest().subarray(0, 16)));
    expect(Object.fromEntries(received[1]!.metadata)).toEqual({
      "grpc.service": "e.S",
      "grpc.method": "Tail",
      "grpc.response_index": "1",
      "grpc.ack_guarantee": "none",
    });
  });

  it("ends a drain at the end of the stream, and warns about unknown fields", async () => {
    const url = await serve({
      "/e.S/Tail": { serverStream: (call) => call.write(Buffer.from("08017801", "hex"), () => call.end()) },
    });
    const log = recordingLogger();
    const consumer = await openInput(method("Tail", url), { drain: {}, log });
    await take(consumer, 1);
    await expect(consumer.receive(1, NEVER)).rejects.toSatisfy(isEndOfInput);
    expect(log.text()).toContain("field 15 of e.Event is omitted");
  });

  it("reconnects after the idle timeout, and fails after the overall timeout", async () => {
    const url = await serve({ "/e.S/Tail": { serverStream: () => {} } });
    const clock = new FakeClock();
    const idle = await openInput({ ...method("Tail", url), idle_stream_timeout_ms: 500 }, { clock });
    await clock.advance(500);
    await expect(idle.receive(1, NEVER)).rejects.toMatchObject({ code: "MQB_TIMEOUT" });
    const limited = await openInput({ ...method("Tail", url), overall_timeout_ms: 50 });
    await expect(limited.receive(1, NEVER)).rejects.toMatchObject({ kind: "permanent" });
  });
});

describe("a dynamic output", () => {
  it.each([
    ["permanent", [3, 5, 6, 9, 11]],
    ["retryable", [2, 8, 10, 13]],
    ["connection", [1, 4, 7, 12, 14, 15, 16]],
  ])("classifies as %s the statuses %j", async (kind, codes) => {
    const url = await serve({
      "/e.S/Get": { unary: ({ request }, done) => done({ code: request[1]!, details: "no" }) },
    });
    const publisher = await openOutput(method("Get", url));
    for (const code of codes) {
      expect(await send(publisher, json(`{"eventId":${code}}`))).toEqual([
        expect.stringMatching(`^${kind}.*${status[code]}`),
      ]);
    }
  });

  it("sends a batch in one client stream and isolates the message that the server rejects", async () => {
    const url = await serve({
      "/e.S/Upload": {
        clientStream: (call, done) => {
          const ids: number[] = [];
          call.on("data", (bytes: Buffer) => ids.push(bytes[1]!));
          call.on("end", () => done(ids.includes(9) ? { code: status.INVALID_ARGUMENT } : null, event(ids.length)));
        },
      },
    });
    const publisher = await openOutput(method("Upload", url));
    expect(await send(publisher, json('{"eventId":1}', '{"eventId":2}'))).toEqual(Array(2).fill('{"eventId":"2"}'));
    expect(await send(publisher, json('{"eventId":9}', '{"eventId":2}'))).toEqual([
      expect.stringMatching(/^permanent/),
      '{"eventId":"1"}',
    ]);
  });

  it("sends credentials and metadata over TLS", async () => {
    const { ca, server } = testCertificates();
    const identity = { private_key: readFileSync(server.key), cert_chain: readFileSync(server.cert) };
    let seen: Metadata | undefined;
    const url = await serve(
      {
        "/e.S/Get": {
          unary: ({ metadata }, done) => {
            seen = metadata;
            done(null, event(1));
          },
        },
      },
      ServerCredentials.createSsl(null, [identity]),
    );
    const credentials = {
      bearer_token: "t",
      api_key: "k",
      metadata: { tenant: "a" },
      binary_metadata: { "x-bin": [255] },
    };
    await send(
      await openOutput({ ...method("Get", `https://${url}`), tls: { ca_file: ca }, ...credentials }),
      json("{}"),
    );
    expect(seen!.getMap()).toMatchObject({
      authorization: "Bearer t",
      "x-api-key": "k",
      tenant: "a",
      "x-bin": Buffer.from([255]),
    });
  });

  it("calls the method of a dynamic server, which it finds by reflection", async () => {
    const { consumer, url } = await listen(method("Get", "127.0.0.1:0"));
    const received = consume(
      consumer,
      (one) => ({ '{"note":"ack"}': ACK, '{"note":"nack"}': NACK })[one.text()] ?? reply(one),
    );
    const config = { url, reflection: true, service_name: "e.S", method_name: "Get" };
    const publisher = await openOutput(config);
    const many = Array.from({ length: 200 }, (_, i) => `{"note":"${i}"}`);
    expect(await send(publisher, json(...many))).toEqual(many);
    expect(
      await send(
        publisher,
        json('{"counts":{"a":18446744073709551615}}', '{"x":1}', '{"note":"ack"}', '{"note":"nack"}'),
      ),
    ).toEqual([
      '{"counts":{"a":"18446744073709551615"}}',
      expect.stringMatching(/^permanent.*not a valid e\.Event.*"x"/),
      "{}",
      expect.stringMatching(/^retryable.*INTERNAL/),
    ]);
    expect(received[0]!.metadata.get("mq_bridge.topic")).toBe("/e.S/Get");
    expect(await endpoint.commands!.probe!(schema.parse(config), contextOf("output"))).toMatchObject([
      { ok: true },
      { ok: true },
    ]);
  });
});

describe("a dynamic server", () => {
  it("receives the valid trace context of each call, and no other metadata", async () => {
    const { consumer, url } = await listen(method("Get", "127.0.0.1:0"));
    const received = consume(consumer, () => ACK);
    const publisher = await openOutput({ ...method("Get", url), metadata: { tenant: "a" } });
    const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    const trace = { traceparent, tracestate: "a=1,b=2" };

    for (const metadata of [{ ...trace, other: "x" }, { traceparent, tracestate: "é" }, { traceparent: "a\nb" }])
      expect(await send(publisher, [new Message("{}", metadata)])).toEqual(["{}"]);

    expect(received.map(({ metadata }) => Object.fromEntries(metadata))).toEqual(
      [trace, { traceparent }, {}].map((expected) => ({ ...expected, "mq_bridge.topic": "/e.S/Get" })),
    );
  });

  it("logs why a reply is invalid, and does not tell the caller", async () => {
    const log = recordingLogger();
    const { consumer, url } = await listen(method("Get", "127.0.0.1:0"), { log });
    consume(consumer, () => reply(new Message('{"margin":1}')));

    const [outcome] = await send(await openOutput(method("Get", url)), json("{}"));
    expect(outcome).toContain("the request failed in the service");
    expect(outcome).not.toContain("margin");
    expect(log.text()).toContain("margin");
  });
});

it("a client stream continues a trace only if all its messages belong to it", async () => {
  const parents: unknown[] = [];
  const url = await serve({
    "/e.S/Upload": {
      clientStream: (call, done) => {
        parents.push(call.metadata.get("traceparent")[0]);
        call.on("end", () => done(null, event(1))).resume();
      },
    },
  });
  const parent = (digit: string) => `00-${digit.repeat(32)}-b7ad6b7169203331-01`;
  const inTrace = (digit: string) => new Message("{}", { traceparent: parent(digit) });

  const publisher = await openOutput(method("Upload", url));
  await send(publisher, [inTrace("1"), inTrace("1")]);
  await send(publisher, [inTrace("1"), inTrace("2")]);
  expect(parents).toEqual([parent("1"), undefined]);
});
