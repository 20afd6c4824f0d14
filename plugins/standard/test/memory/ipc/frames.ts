import { batchOf, type Message, type MessageBatch } from "@mqb/core/plugin";
import { decodeFrame } from "../../../src/memory/ipc/frame.ts";

export const ID = "00000000-0000-4000-8000-000000000001";

/** The frame with its length. */
export function framed(body: Uint8Array): Buffer {
  const header = Buffer.alloc(4);
  header.writeUInt32BE(body.length);
  return Buffer.concat([header, body]);
}

/** Reads the body of one frame. Works on a copy. */
export function read(body: Uint8Array): MessageBatch {
  return batchOf(decodeFrame(Buffer.from(body)));
}

export interface ComparableMessage {
  readonly id: string;
  readonly payload: string;
  readonly metadata: readonly (readonly [string, string])[];
}

/** A comparable form of a batch, with payloads as latin1. */
export function comparable(batch: Iterable<Message>): ComparableMessage[] {
  return Array.from(batch, (message) => ({
    id: message.id,
    payload: Buffer.from(message.payload).toString("latin1"),
    metadata: [...message.metadata],
  }));
}
