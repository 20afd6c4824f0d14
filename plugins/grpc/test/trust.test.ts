import { once } from "node:events";
import { connect as connectH2 } from "node:http2";
import { connect } from "node:tls";
import { gzipSync } from "node:zlib";
import { batchOf, Message, nack, reply } from "@mqb/core";
import { errors } from "@mqb/sdk";
import { testCertificates } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { check, schema } from "../src/config.ts";
import { bridgePath, wire } from "../src/protocol.ts";
import { consume, listen, NEVER, openInput, openOutput, send, take } from "./support.ts";

const FORGED = { "mqb.change.operation": "truncate", "MQB.Kafka.Key": "ü k", "mqb.id": "order-7" };

const reservedOf = ({ metadata }: Message) => Object.fromEntries([...metadata].filter(([key]) => /^mqb\./i.test(key)));

describe("reserved metadata", () => {
  it.each([
    [false, { "mqb.id": "order-7" }],
    [true, FORGED],
  ])("reaches the route and its subscribers only with trust_metadata (%s)", async (trust_metadata, expected) => {
    const { consumer, url } = await listen({ trust_metadata });
    const received = consume(consumer);
    const subscriber = await openInput({ url });
    await send(await openOutput({ url }), [new Message("x", FORGED)]);
    expect([...received, ...(await take(subscriber, 1))].map(reservedOf)).toEqual([expected, expected]);
  });

  it.each([
    [false, { "mqb.id": "order-7" }],
    [true, FORGED],
  ])("is taken from a reply only with trust_metadata (%s)", async (trust_metadata, expected) => {
    const { consumer, url } = await listen();
    consume(consumer, () => reply(new Message("re", FORGED)));
    const output = await openOutput({ url, trust_metadata });
    const [outcome] = (await output.send(batchOf([new Message("x")]), NEVER))!;
    expect(outcome?.type === "replied" && reservedOf(outcome.message)).toEqual(expected);
  });

  it("makes check warn if a trusting server requires no client certificate", () => {
    const config = schema.parse({ url: "0.0.0.0:1", server_mode: true, trust_metadata: true });
    expect(check(config, { side: "input" } as never)).toMatchObject([{ level: "warning", path: ["trust_metadata"] }]);
  });
});

it("withholds a client's credentials from sinks and subscribers", async () => {
  const { consumer, url } = await listen();
  const received = consume(consumer);
  const subscriber = await openInput({ url });
  await send(await openOutput({ url }), [new Message("x", { Authorization: "Basic x", tenant: "north" })]);
  for (const { metadata } of [...received, ...(await take(subscriber, 1))])
    expect([metadata.get("Authorization"), metadata.get("tenant")]).toEqual([undefined, "north"]);
  expect(received[0]!.metadata.get("mqb.src.http_authorization")).toBe("Basic x");
});

describe("a message that the route returns to its caller", () => {
  it("is nacked with its error code, which an output does not retry", async () => {
    const { consumer, url } = await listen();
    consume(consumer, () => nack(errors.REJECTED({ target: "table t", reason: "a private detail" })));
    const [outcome] = await send(await openOutput({ url }), [new Message("x")]);
    expect(outcome).toMatch(/^permanent: .*Message rejected: MQB_REJECTED/);
    expect(outcome).not.toContain("private");
  });
});

it("offers only AEAD suites with forward secrecy", async () => {
  const { cert, key } = testCertificates().server;
  const { url } = await listen({ tls: { required: true, cert_file: cert, key_file: key } });
  const handshake = async (ciphers: string): Promise<void> => {
    const address = { host: "127.0.0.1", port: Number(url.split(":")[1]), ALPNProtocols: ["h2"] };
    const socket = connect({ ...address, maxVersion: "TLSv1.2", ciphers, rejectUnauthorized: false });
    await once(socket, "secureConnect");
    socket.destroy();
  };
  await expect(handshake("ALL:!ECDHE+AESGCM:!ECDHE+CHACHA20")).rejects.toThrow(/handshake failure/);
  await handshake("ALL");
});

describe("the memory of a server", () => {
  const MIB = 1024 * 1024;

  /** Starts a PublishBatch call with compressed messages. Resolves with its status code. */
  function publish(url: string, payloadBytes: number, count: number): Promise<unknown> {
    const body = gzipSync(wire.message.encode({ payload: Buffer.alloc(payloadBytes), id: "", metadata: [] }));
    const head = Buffer.of(1, 0, 0, 0, 0);
    head.writeUInt32BE(body.length, 1);
    const session = connectH2(`http://${url}`).on("error", () => {});
    onTestFinished(() => session.destroy());
    const headers = { "content-type": "application/grpc", "grpc-encoding": "gzip", te: "trailers" };
    const call = session.request({ ":method": "POST", ":path": bridgePath("PublishBatch"), ...headers });
    call.on("error", () => {}).resume();
    call.end(Buffer.concat(Array.from({ length: count }, () => [head, body]).flat()));
    return new Promise((resolve) => {
      for (const event of ["response", "trailers"]) {
        call.on(event, (fields: Record<string, string>) => fields["grpc-status"] && resolve(fields["grpc-status"]));
      }
    });
  }

  it("limits the decompressed messages of all calls, and frees it when they are read", async () => {
    const { consumer, url } = await listen({ max_buffered_bytes: 8 * MIB });
    expect(await publish(url, 3 * MIB, 16)).toBe("8");
    consume(consumer);
    for (let i = 0; i < 4; i++) expect(await publish(url, 3 * MIB, 1)).toBe("0");
  });

  it("leaves the messages of further streams unread while the route's queue is full", async () => {
    const { consumer, url } = await listen({ max_buffered_bytes: 16 * MIB });
    // The queue holds 16 MiB and the budget 14 MiB, so that some of these calls must fail.
    const calls: Promise<unknown>[] = [];
    for (let i = 0; i < 16; i++) calls.push(publish(url, 3 * MIB, 1));
    expect(await Promise.race(calls)).toBe("8");
    consume(consumer);
    expect(await Promise.all(calls)).toContain("0");
  });
});
