import { CompactReader, compactString, NO_TAGS, uvarint } from "./compact.ts";

export const METADATA = 3;
/** The first version with topic ids (KIP-516, Kafka 2.8). kafkajs ends at version 6. */
export const METADATA_WITH_IDS = 10;

/** The part of a response that the client uses, in the shape that kafkajs decodes. */
export interface MetadataResponse {
  readonly brokers: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
  readonly controllerId: number;
  readonly clusterId?: string | undefined;
  readonly topicMetadata: readonly {
    readonly topic: string;
    readonly topicId?: string | undefined;
    readonly isInternal: boolean;
    readonly topicErrorCode: number;
    readonly partitionMetadata: readonly {
      readonly partitionId: number;
      readonly leader: number;
      readonly replicas: readonly number[];
    }[];
  }[];
}

const NO_ID = Buffer.alloc(16);

/** Encodes a request for these topics, or for all topics if `names` is empty. */
export function metadataRequest(names: readonly string[]): Buffer {
  const topics = names.flatMap((name) => [NO_ID, compactString(name), NO_TAGS]);
  // Neither create the topics, nor list the permitted operations on the cluster and on the topics.
  const flags = Buffer.alloc(3);
  return Buffer.concat([uvarint(names.length === 0 ? 0 : names.length + 1), ...topics, flags, NO_TAGS]);
}

export function parseMetadata(bytes: Buffer): MetadataResponse {
  const reader = new CompactReader(bytes, 4);
  const readNodes = (): number[] => reader.array(() => reader.int32());

  const brokers = reader.structs(() => {
    const broker = { nodeId: reader.int32(), host: reader.text() ?? "", port: reader.int32() };
    reader.text(); // rack
    return broker;
  });
  const clusterId = reader.text();
  const controllerId = reader.int32();

  const topicMetadata = reader.structs(() => {
    const topicErrorCode = reader.int16();
    const topic = reader.text() ?? "";
    const topicId = reader.uuid();
    const isInternal = bytes[reader.at++] === 1;
    const partitionMetadata = reader.structs(() => {
      reader.int16(); // error
      const partitionId = reader.int32();
      const leader = reader.int32();
      reader.int32(); // leader epoch
      const replicas = readNodes();
      readNodes(); // in-sync replicas
      readNodes(); // offline replicas
      return { partitionId, leader, replicas };
    });
    reader.int32(); // permitted operations
    return { topic, topicId, isInternal, topicErrorCode, partitionMetadata };
  });
  return { brokers, clusterId, controllerId, topicMetadata };
}
