// The peer is a Bridge server in the benchmark's own process that keeps every message for one subscriber.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { promisify } from "node:util";

const grpc = createRequire(new URL("../../plugins/grpc/package.json", import.meta.url))("@grpc/grpc-js");
const protobuf = createRequire(new URL("../../packages/protobuf/package.json", import.meta.url))("protobufjs");
const { root } = protobuf.parse(`syntax = "proto3";
  message BridgeMessage { bytes payload = 1; string id = 2; map<string, string> metadata = 3; }
  message Ack { string id = 1; int32 status = 2; map<string, string> metadata = 4; }
  message PublishResponse { Ack ack = 11; }
  message AckResponse { bool success = 1; }
  message SubscribeRequest { string topic = 1; }`);

function method(name, requestType, responseType, requestStream, responseStream) {
  const [request, response] = [root.lookupType(requestType), root.lookupType(responseType)];
  return {
    path: `/mqbridge.Bridge/${name}`,
    requestStream,
    responseStream,
    requestSerialize: (value) => request.encode(value).finish(),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (value) => response.encode(value).finish(),
    responseDeserialize: (bytes) => response.decode(bytes),
  };
}

const service = {
  publishBatch: method("PublishBatch", "BridgeMessage", "PublishResponse", true, true),
  subscribe: method("Subscribe", "SubscribeRequest", "BridgeMessage", false, true),
  acknowledge: method("Acknowledge", "Ack", "AckResponse", false, false),
};
const Bridge = grpc.makeGenericClientConstructor(service, "Bridge");
const ADDRESS = "127.0.0.1:28551";
const connect = () => new Bridge(ADDRESS, grpc.credentials.createInsecure());
let server;

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 100_000,
  async create(topic) {
    const queue = new Readable({ objectMode: true, read() {} });
    server = new grpc.Server();
    server.addService(service, {
      publishBatch(call) {
        call.on("end", () => call.end());
        call.on("data", (message) => {
          queue.push(message);
          call.write({ ack: { id: message.id } });
        });
      },
      subscribe(call) {
        call.sendMetadata(new grpc.Metadata());
        queue.pipe(call);
      },
      acknowledge: (_, done) => done(null, { success: true }),
    });
    await promisify(server.bindAsync.bind(server))(ADDRESS, grpc.ServerCredentials.createInsecure());
    const endpoint = { grpc: { url: `http://${ADDRESS}`, topic } };
    return { input: endpoint, output: endpoint };
  },
  remove: async () => server.forceShutdown(),
  async write(topic, batches) {
    const client = connect();
    for (const batch of batches) {
      const call = client.publishBatch();
      for (const payload of batch) call.write({ payload, id: randomUUID(), metadata: { "mq_bridge.topic": topic } });
      await once(call.end().resume(), "end");
    }
    client.close();
  },
  async read(topic, store) {
    const client = connect();
    const acknowledge = promisify(client.acknowledge.bind(client));
    const call = client.subscribe({ topic });
    const received = [];
    call.on("data", (message) => received.push(message) >= 4096 && call.pause());
    for (;;) {
      if (received.length === 0) await once(call.resume(), "data");
      const batch = received.splice(0, 1024);
      store(batch.map(({ payload }) => payload));
      const ids = batch.values();
      const work = async () => {
        for (const { id } of ids) await acknowledge({ id, metadata: { "mq_bridge.consumer_id": topic } });
      };
      await Promise.all(Array.from({ length: 64 }, work));
    }
  },
};
