import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Message, NACK, reply } from "@mqb/core";
import { eventually, recordingLogger, testCertificates } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import {
  consume,
  contextOf,
  endpoint,
  listen,
  openInput,
  openOutput,
  PROTO,
  send,
  take,
  unusedAddress,
} from "./support.ts";

const run = promisify(execFile);
const directory = mkdtempSync(join(tmpdir(), "mqb-grpc-"));
afterAll(() => rmSync(directory, { recursive: true }));
const WAIT_MS = 60_000;

describe("grpcurl", { timeout: 120_000 }, () => {
  const given = process.env["MQB_TEST_GRPCURL"];
  const program = given ?? join(directory, "conda/bin/grpcurl");
  const grpcurl = async (...args: string[]) => (await run(program, args)).stdout;
  beforeAll(async () => {
    if (!given)
      await run("micromamba", ["create", "-y", "-p", join(directory, "conda"), "-c", "conda-forge", "grpcurl=1.9.3"]);
  }, 600_000);

  it("publishes to the Bridge service by reflection, over mutual TLS", async () => {
    const { ca, server, client } = testCertificates();
    const { consumer, url } = await listen({
      tls: { required: true, ca_file: ca, cert_file: server.cert, key_file: server.key },
    });
    const received = consume(consumer, (one) => (one.text() === "no" ? NACK : reply(new Message("pong"))));
    const tls = ["-cacert", ca, "-cert", client.cert, "-key", client.key];
    expect(await grpcurl(...tls, url, "list")).toBe("mqbridge.Bridge\n");
    const data = '{"payload":"AP8=","id":"1","metadata":{"k":"v"}} {"payload":"bm8=","id":"2"}';
    const output = await grpcurl(...tls, "-d", data, url, "mqbridge.Bridge/PublishBatch");
    expect(output).toMatch(/"payload": "cG9uZw==",\s+"id": "1".*"id": "2",\s+"status": "NACK"/s);
    expect([...received[0]!.payload, ...received[0]!.metadata]).toEqual([0, 255, ["k", "v"]]);
    await expect(grpcurl("-cacert", ca, "-connect-timeout", "2", url, "list")).rejects.toThrow();
  });

  it("receives what an output publishes, as a subscriber", async () => {
    const { consumer, url } = await listen();
    consume(consumer);
    const child = spawn(program, ["-v", "-plaintext", "-d", "{}", url, "mqbridge.Bridge/Subscribe"]);
    onTestFinished(() => void child.kill());
    let output = "";
    child.stdout.on("data", (text: Buffer) => (output += text.toString()));
    await eventually(() => output.includes("Response headers received"), "the subscription", WAIT_MS);
    await send(await openOutput({ url }), [new Message(Buffer.from([0, 255]))]);
    await eventually(() => output.includes('"payload": "AP8="'), "the message", WAIT_MS);
  });

  it("agrees on canonical JSON, and exports a descriptor set that an output can use", async () => {
    const method = { service_name: "e.S", method_name: "Get" };
    const { consumer, url } = await listen({ ...method, proto_path: PROTO });
    const received = consume(consumer, reply);
    const json =
      '{"eventId":"-9223372036854775808","at":"2024-01-01T00:00:00.000000001Z","counts":{"a":"18446744073709551615"}}';
    const fromSource = ["-import-path", dirname(PROTO), "-proto", "events.proto"];
    for (const source of [[], fromSource]) {
      expect(JSON.parse(await grpcurl("-plaintext", ...source, "-d", json, url, "e.S/Get"))).toEqual(JSON.parse(json));
    }
    expect(received.map((one) => one.text())).toEqual([json, json]);
    const path = join(directory, "events.bin");
    await grpcurl(...fromSource, "-protoset-out", path, "describe", "e.S");
    expect(await send(await openOutput({ url, ...method, descriptor_set_path: path }), [new Message(json)])).toEqual([
      json,
    ]);
  });
});

describe("mq-bridge", { timeout: 120_000 }, () => {
  const peers = fileURLToPath(new URL("../../../bench/peers/", import.meta.url));
  const python = join(process.env["MQB_BENCH_CACHE"] ?? join(homedir(), ".cache/mqb-bench"), "peers/bin/python");
  beforeAll(() => run("sh", [join(peers, "install.sh")]), 600_000);
  const sent = [Buffer.from([0, 255]), "", "two"].map((payload) => new Message(payload, new Map([["k", "é"]])));
  const summary = (list: readonly Message[]) => list.map((one) => [one.id, [...one.payload], one.metadata.get("k")]);

  function start(input: object, output: object): void {
    const path = join(mkdtempSync(join(directory, "route-")), "route.yaml");
    writeFileSync(path, JSON.stringify({ default: { input, output, concurrency: 1 } }));
    const child = spawn(python, [join(peers, "mq_bridge_route.py"), path, "default"], { stdio: "inherit" });
    onTestFinished(() => void child.kill("SIGKILL"));
  }

  async function startServer(output: object): Promise<string> {
    const { host, port } = unusedAddress();
    const url = `http://${host}:${port}`;
    start({ grpc: { url: `${host}:${port}`, server_mode: true } }, output);
    const isUp = async () => (await endpoint.commands!.probe!(schema.parse({ url }), contextOf("output")))[0]!.ok;
    await eventually(isUp, "the server", WAIT_MS);
    return url;
  }

  it("receives from an output, and sends to a server and a subscriber", async () => {
    const ours = await listen();
    const received = consume(ours.consumer);
    const url = await startServer({ grpc: { url: `http://${ours.url}` } });
    const log = recordingLogger();
    const subscriber = await openInput({ url, consumer_id: "c" }, { log });
    expect(await send(await openOutput({ url }), sent)).toEqual(Array(3).fill("accepted"));
    expect(summary(received)).toEqual(summary(sent));
    expect(summary(await take(subscriber, 3))).toEqual(summary(sent));
    expect(log.at("warn")).toEqual([]);
  });

  it("replies to an output, describes itself by reflection and does not ack an oversized message", async () => {
    const url = await startServer({ static: { body: "pong", raw: true } });
    const outcomes = await send(await openOutput({ url }), [...sent, new Message(Buffer.alloc(5 << 20))]);
    expect(outcomes).toEqual(["pong", "pong", "pong", expect.stringMatching(/^retryable.*max_encoding_message_size/)]);
    const dynamic = await openOutput({
      url,
      reflection: true,
      service_name: "mqbridge.Bridge",
      method_name: "Publish",
    });
    expect(await send(dynamic, [new Message('{"payload":"aGk="}')])).toEqual([expect.stringContaining("cG9uZw==")]);
  });

  it("subscribes to a server, and acknowledges more messages than the server retains", async () => {
    const { consumer, url } = await listen();
    consume(consumer);
    const path = join(directory, "subscribed.txt");
    start({ grpc: { url: `http://${url}`, consumer_id: "c" } }, { file: { path, format: "raw" } });
    const publisher = await openOutput({ url });
    const lines = () => (existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean) : []);
    await eventually(
      async () => (await send(publisher, [new Message("probe")])) && lines().length > 0,
      "the subscription",
      WAIT_MS,
    );
    const texts = Array.from({ length: 3000 }, (_, i) => String(i));
    await send(
      publisher,
      texts.map((text) => new Message(text)),
    );
    await expect.poll(() => lines().filter((line) => line !== "probe"), { timeout: WAIT_MS }).toEqual(texts);
  });
});
