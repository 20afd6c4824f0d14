import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { linkFiles, parseProto } from "@mqb/protobuf";
import { acceptMetadata, asBuffer, idFromText, Message, outgoingMetadata } from "@mqb/sdk";
import { addReceivedHeader } from "@mqb/sdk/unstable";
import { TOPIC_KEY } from "./config.ts";

export const CONSUMER_KEY = "mq_bridge.consumer_id";

const BRIDGE = `syntax = "proto3";
package mqbridge;
message BridgeMessage { bytes payload = 1; string id = 2; map<string, string> metadata = 3; }
message PublishResponse { oneof result { BridgeMessage reply = 10; Ack ack = 11; string error = 12; } }
message Ack {
  enum Status { ACK = 0; NACK = 1; REQUEUE = 2; }
  string id = 1; Status status = 2; string reason = 3; map<string, string> metadata = 4;
}
message AckResponse { bool success = 1; string error = 2; }
message SubscribeRequest { string topic = 1; string consumer_id = 2; }
service Bridge {
  rpc Publish(BridgeMessage) returns (PublishResponse);
  rpc PublishBatch(stream BridgeMessage) returns (stream PublishResponse);
  rpc Subscribe(SubscribeRequest) returns (stream BridgeMessage);
  rpc Acknowledge(Ack) returns (AckResponse);
}`;

/** The parts of `grpc.reflection.v1` and `v1alpha` that are used. The versions have the same wire format. */
const REFLECTION = `
message ReflectionRequest {
  oneof query { string file_by_filename = 3; string file_containing_symbol = 4; string list_services = 7; }
}
message ReflectionResponse {
  message Files { repeated bytes descriptors = 1; }
  message Service { string name = 1; }
  message Services { repeated Service services = 1; }
  message Error { int32 code = 1; string message = 2; }
  ReflectionRequest request = 2;
  oneof result { Files files = 4; Services services = 6; Error error = 7; }
}`;

export const REFLECTION_PATHS = ["v1", "v1alpha"].map(
  (version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
);

/** The descriptors that a server publishes by reflection. */
export const BRIDGE_FILES = linkFiles([parseProto("mqbridge/bridge.proto", BRIDGE)]);

// A list of entries has the wire format of a map, and preserves the order of the keys.
const ENTRY = "message Entry { string key = 1; string value = 2; }";
const types = linkFiles([
  parseProto("wire.proto", BRIDGE.replaceAll("map<string, string>", "repeated Entry") + ENTRY + REFLECTION),
]);

export interface Codec<T> {
  readonly encode: (value: T) => Buffer;
  readonly decode: (bytes: Buffer) => T;
}

function codec<T>(name: string): Codec<T> {
  const type = types.getMessage(`mqbridge.${name}`)!;
  return {
    encode: (value) => asBuffer(toBinary(type, create(type, value as Record<string, unknown>))),
    decode: (bytes) => fromBinary(type, bytes) as T,
  };
}

type Entries = readonly { readonly key: string; readonly value: string }[];
type Oneof<Cases> = { [K in keyof Cases]: { case: K; value: Cases[K] } }[keyof Cases] | { case: undefined };

export interface BridgeMessage {
  readonly payload: Uint8Array;
  readonly id: string;
  readonly metadata: Entries;
}

export const ACKED = 0;
export const NACKED = 1;

export interface Ack {
  readonly id: string;
  readonly status: number;
  readonly reason?: string;
  readonly metadata?: Entries;
}

export interface PublishResponse {
  readonly result: Oneof<{ reply: BridgeMessage; ack: Ack; error: string }>;
}

export interface ReflectionRequest {
  readonly query: Oneof<{ fileByFilename: string; fileContainingSymbol: string; listServices: string }>;
}

export interface ReflectionResponse {
  readonly request?: ReflectionRequest;
  readonly result: Oneof<{
    files: { descriptors: Uint8Array[] };
    services: { services: { name: string }[] };
    error: { code: number; message: string };
  }>;
}

export const wire = {
  raw: { encode: asBuffer, decode: (bytes) => bytes } satisfies Codec<Uint8Array>,
  message: codec<BridgeMessage>("BridgeMessage"),
  response: codec<PublishResponse>("PublishResponse"),
  ack: codec<Ack>("Ack"),
  ackResponse: codec<{ success: boolean; error?: string }>("AckResponse"),
  subscribe: codec<{ topic: string; consumerId: string }>("SubscribeRequest"),
  reflectionRequest: codec<ReflectionRequest>("ReflectionRequest"),
  reflectionResponse: codec<ReflectionResponse>("ReflectionResponse"),
};

export function bridgePath(method: "Publish" | "PublishBatch" | "Subscribe" | "Acknowledge"): string {
  return `/mqbridge.Bridge/${method}`;
}

export function entryValue(entries: Entries | undefined, key: string): string | undefined {
  return entries?.findLast((entry) => entry.key === key)?.value;
}

/** @param trusted Whether the peer may set `mqb.*` metadata. */
export function toMessage({ payload, id, metadata }: BridgeMessage, trusted: boolean): Message {
  const received = metadata.map(({ key, value }) => [key, value] as const);
  const pairs = acceptMetadata(received, trusted);
  return new Message(payload, pairs, id === "" ? undefined : idFromText(id));
}

/** Like {@link toMessage}, for a client of the listener. Its credentials are withheld from sinks and subscribers. */
export function toPublished(received: BridgeMessage, trusted: boolean): Message {
  const accepted = toMessage(received, trusted);
  const metadata = new Map<string, string>();
  for (const [name, value] of accepted.metadata) addReceivedHeader(metadata, name, value);
  return new Message(accepted.payload, metadata, received.id === "" ? undefined : accepted.id);
}

export function fromMessage(message: Message, topic?: string): BridgeMessage {
  const pairs = new Map(outgoingMetadata(message.metadata));
  if (topic !== undefined) pairs.set(TOPIC_KEY, topic);
  return { payload: message.payload, id: message.id, metadata: Array.from(pairs, ([key, value]) => ({ key, value })) };
}
