/** A program that gives large messages to the reader of one transport, and prints what became of each. */

import { codeOf, type Message } from "@mqb/core/plugin";
import { toMessage } from "../../../../plugins/mqtt/src/convert.ts";
import { LinkReader } from "../../../../plugins/websocket/src/convert.ts";
import { fromFrames } from "../../../../plugins/zeromq/src/convert.ts";

const ID = '"message_id":"123e4567-e89b-12d3-a456-426614174000"';

/** Builds the text outside the heap, which is left to the reader. */
function repeated(start: string, item: string, count: number, end: string): Buffer {
  return Buffer.concat([Buffer.from(start), Buffer.alloc(item.length * count, item), Buffer.from(end)]);
}

const ENVELOPES = {
  objects: repeated(`{${ID},"payload":[`, "{},", 10_000_000, "{}]}"),
  keys: repeated(`{${ID},"payload":"","metadata":{`, '"a":{},', 2_500_000, '"a":""}}'),
  bytes: repeated(`{${ID},"payload":[`, "7,", 29_999_999, "7]}"),
  text: repeated(`{${ID},"payload":"`, "\\n", 30_000_000, '"}'),
};

function outcome(sent: Buffer, [first, ...rest]: Message[]): string {
  if (rest.length > 0) return `${rest.length + 1} messages`;
  return sent.equals(first!.payload) ? "unchanged" : `${first!.payload.length} bytes`;
}

function readEach(inputs: Record<string, Buffer>, read: (input: Buffer) => string): Record<string, string> {
  return Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, read(input)]));
}

function readMqtt(payload: Buffer): string {
  const packet = { cmd: "publish", topic: "orders", qos: 0, dup: false, retain: false, payload } as const;
  const config = { protocol: "v3", format: "normal" } as Parameters<typeof toMessage>[1];
  return outcome(payload, [toMessage(packet, config)]);
}

function readZeromq(frame: Buffer): string {
  const messages = fromFrames([frame], "json", false, () => {});
  return outcome(frame, messages);
}

function readPreamble(preamble: Buffer): string {
  try {
    new LinkReader().read(preamble, new Map());
    return "accepted";
  } catch (error) {
    return codeOf(error) ?? (error as Error).name;
  }
}

const envelope = `{${ID},"payload":"a"}`;
const messages = (count: number): Buffer => repeated("[", `${envelope},`, count - 1, `${envelope}]`);
const preamble = (item: string, count: number): Buffer => repeated('{"id":"1","metadata":[', item, count, "0]}");
const TRANSPORTS: Readonly<Record<string, () => unknown>> = {
  mqtt: () => readEach(ENVELOPES, readMqtt),
  zeromq: () => readEach({ ...ENVELOPES, fewMessages: messages(250_000), manyMessages: messages(1e6) }, readZeromq),
  websocket: () => readEach({ tooMany: preamble("{},", 7_000_000), wrong: preamble("0,", 260_000) }, readPreamble),
};

process.stdout.write(JSON.stringify(TRANSPORTS[process.argv[2]!]!()));
