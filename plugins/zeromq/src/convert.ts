import { isUtf8 } from "node:buffer";
import {
  acceptMetadata,
  asBuffer,
  idFromText,
  Message,
  type Metadata,
  outgoingMetadata,
  SOURCE_PREFIX,
  tryParseJson,
} from "@mqb/sdk";
import { readEnvelopes } from "@mqb/sdk/tables";
import * as z from "zod";
import type { Config } from "./config.ts";

type Format = Config["format"];
export type Frame = Buffer | string;

const TOPIC = `${SOURCE_PREFIX}zeromq_topic`;
/** Metadata: frames before the payload that the format has no use for, as comma-separated Base64. */
const EXTRA_FRAMES = `${SOURCE_PREFIX}zeromq_extra_frames`;

/** Returns the frames of one message. They own their bytes, because libzmq reads them after `send` has resolved. */
export function toFrames(message: Message, format: Format): Frame[] {
  if (format === "json") return [toJsonArray([message])];
  const payload = Buffer.from(message.payload);
  if (format === "raw") return [payload];
  const { metadata } = message;
  return [metadata.size === 0 ? "{}" : JSON.stringify(Object.fromEntries(outgoingMetadata(metadata))), payload];
}

/** The frame of the `json` format, and of a reply in every format. */
export function toJsonArray(messages: readonly Message[]): string {
  return JSON.stringify(
    messages.map((message) => {
      const payload = asBuffer(message.payload);
      const metadata = outgoingMetadata(message.metadata);
      return {
        message_id: message.id,
        ...(isUtf8(payload) ? { payload: payload.toString() } : { payload_base64: payload.toString("base64") }),
        ...(metadata.length > 0 && { metadata: Object.fromEntries(metadata) }),
      };
    }),
  );
}

/**
 * Converts one multipart ZeroMQ message.
 * @param hasTopic The first of several frames is a topic.
 * @param onExtraFrames Called if there are frames that the format does not define.
 * @param trusted Whether the peer may set `mqb.*` metadata.
 */
export function fromFrames(
  frames: Buffer[],
  format: Format,
  hasTopic: boolean,
  onExtraFrames: () => void,
  trusted = true,
): Message[] {
  const source: [string, string][] = [];
  if (hasTopic && frames.length > 1) source.push([TOPIC, frames.shift()!.toString()]);
  let messages: Message[];
  if (format === "raw") {
    messages = frames.map((frame) => new Message(frame));
  } else {
    const payload = frames.pop()!;
    if (payload.length === 0 && frames.length === 0 && source.length === 0) return [];
    const metadata = format === "raw_framed" && frames.length > 0 ? parseMetadata(frames.at(-1)!) : undefined;
    if (metadata) frames.pop();
    messages = (format === "json" ? fromJson(payload) : undefined) ?? [new Message(payload, metadata)];
    if (!trusted)
      messages = messages.map((one) => new Message(one.payload, acceptMetadata(one.metadata, false), one.id));
    if (frames.length > 0) {
      source.push([EXTRA_FRAMES, frames.map((frame) => frame.toString("base64")).join(",")]);
      onExtraFrames();
    }
  }
  return source.length === 0 ? messages : messages.map((message) => message.with({ metadata: source }));
}

const uuid = z.guid();

/**
 * Parses one message or an array of messages. Returns `undefined` for anything else, and for more messages than the heap can hold.
 * @param isReply A reply is always an envelope. Elsewhere, an id that is not a UUID may be an application's field, which must not be hashed.
 */
export function fromJson(frame: Buffer, isReply = false): Message[] | undefined {
  const envelopes = readEnvelopes(frame);
  if (!isReply && envelopes?.some(({ id }) => !uuid.safeParse(id).success)) return undefined;

  return envelopes?.map(({ id, payload, metadata }) => new Message(payload, toMetadata(metadata), idFromText(id)));
}

function parseMetadata(frame: Buffer): Metadata | undefined {
  const json = frame.length === 0 ? {} : parseJson(frame);
  return isStringMap(json) ? toMetadata(json) : undefined;
}

function toMetadata(json: Record<string, string>): Metadata {
  return new Map(Object.entries(json).filter(([name]) => !name.startsWith(SOURCE_PREFIX)));
}

function isStringMap(json: unknown): json is Record<string, string> {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return false;
  return Object.values(json).every((value) => typeof value === "string");
}

function parseJson(frame: Buffer): unknown {
  return isUtf8(frame) ? tryParseJson(frame) : undefined;
}
