import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials, Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import protobuf from "protobufjs";
import { freePort, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory, type TestContext } from "./pair.ts";

const { root } = protobuf.parse(`syntax = "proto3";
  message BridgeMessage { bytes payload = 1; string id = 2; }
  message Ack { string id = 1; int32 status = 2; }
  message PublishResponse { Ack ack = 11; }`);

type Request = { payload: Buffer; id?: string };
type Response = { ack?: { id?: string | undefined; status?: number } };

function codec<T extends object>(name: string) {
  const type = root.lookupType(name);
  return {
    encode: (value: T) => Buffer.from(type.encode(value).finish()),
    decode: (bytes: Buffer) => type.decode(bytes) as T,
  };
}
const request = codec<Request>("BridgeMessage");
const response = codec<Response>("PublishResponse");

const PARALLEL_CALLS = 32;

/** A plain client publishes to a Bridge server route, which forwards to a plain Bridge server. */
export const grpcToGrpc: Pair = {
  name: "grpc-grpc",
  services: [],
  async open(context) {
    const rows: string[] = [];
    const listenPort = await freePort();
    const source = await proxyTo({ host: "127.0.0.1", port: listenPort }, context);
    const sink = await proxyTo({ host: "127.0.0.1", port: await collectInto(rows, context) }, context);
    const publisher = startPublisher(source.address.port, context);
    return {
      plugins: [pluginDirectory("grpc")],
      input: { grpc: { url: `127.0.0.1:${listenPort}`, server_mode: true } },
      output: { grpc: { url: `http://127.0.0.1:${sink.address.port}` } },
      concurrency: 2,
      rowScale: 0.25,
      source: publisher,
      sink: { progress: async () => rows.length, readAll: async () => rows },
      faults: { source, sink, servers: [] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};

function collectInto(rows: string[], context: TestContext): Promise<number> {
  const server = new Server();
  context.defer(() => server.forceShutdown());
  const collect = (call: ServerDuplexStream<Request, Response>): void => {
    call.on("end", () => call.end());
    call.on("data", ({ id, payload }: Request) => {
      rows.push(payload.toString());
      call.write({ ack: { id } });
    });
  };
  server.register("/mqbridge.Bridge/PublishBatch", collect, response.encode, request.decode, "bidi");
  return new Promise((resolve, reject) =>
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) =>
      error ? reject(error) : resolve(port),
    ),
  );
}

/** Publishes each row until it is acked. */
function startPublisher(port: number, context: TestContext) {
  const backoff = { "grpc.initial_reconnect_backoff_ms": 50, "grpc.max_reconnect_backoff_ms": 200 };
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), backoff);
  const queue: string[] = [];
  let workers = 0;
  let closed = false;
  context.defer(() => {
    closed = true;
    client.close();
  });
  const publish = (row: string) =>
    new Promise<boolean>((resolve) => {
      const options = { deadline: Date.now() + 5000 };
      const message = { payload: Buffer.from(row) };
      client.makeUnaryRequest(
        "/mqbridge.Bridge/Publish",
        request.encode,
        response.decode,
        message,
        options,
        (_, result) => resolve(result?.ack?.status === 0),
      );
    });
  const work = async (): Promise<void> => {
    for (let row = queue.shift(); row !== undefined; row = queue.shift()) {
      while (!closed && !(await publish(row))) await sleep(50);
    }
    workers -= 1;
  };
  return {
    async append(rows: readonly string[]) {
      queue.push(...rows);
      for (let idle = PARALLEL_CALLS - workers; idle > 0; idle--) {
        workers += 1;
        void work();
      }
    },
    isEmpty: async () => queue.length === 0 && workers === 0,
  };
}
