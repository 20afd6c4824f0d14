import {
  batchOf,
  describeError,
  Message,
  type MqbError,
  type OpenContext,
  type Publisher,
  systemClock,
} from "@mqb/core";
import { fakeContext } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import type { SchemaRegistryConfig } from "../src/index.ts";
import { output } from "../src/middleware.ts";

export const NEVER = new AbortController().signal;

/** The JSON form of the values in `fixtures/peer.py`. */
export const PEER_CASES = [
  {
    name: "avro",
    json: '{"id":9007199254740993,"min":-9223372036854775808,"amount":-12345678901234567890.1230,"day":"2024-02-29","time":"23:59:59.000001","at":"2024-02-29T12:00:00.123456Z","before":"1969-12-31T23:59:59.999Z","uuid":"123e4567-e89b-12d3-a456-426614174000","blob":"AP8=","ratio":0.1,"state":"PAID","notes":[null,"",7],"counts":{"b":1,"2":2,"__proto__":3},"customer":{"name":"Zoë 🙂"}}',
  },
  { name: "json", json: '{"id":18446744073709551617,"customer":{"name":"Zoë"}}' },
  {
    name: "protobuf",
    json: '{"order_id":"9223372036854775807","count":0,"customer":{"name":"Zoë"},"at":"1970-01-01T00:00:01.000000001Z","blob":"AP8=","tags":["a"]}',
  },
  { name: "protobuf-nested", json: '{"weight":"18446744073709551615"}', message_name: "shop.Shipment.Parcel" },
];

/** Opens the middleware on an output. The returned function converts a message, or throws its error. */
export async function stage(config: SchemaRegistryConfig, overrides: Partial<OpenContext> = {}) {
  const sent: Message[] = [];
  // Messages are not detached, so that a payload reaches the next stage as it does within a route.
  const sink: Publisher = {
    send: async (batch) => void sent.push(batch.at(0)),
    close: async () => {},
  };
  const context = fakeContext({ side: "output", clock: systemClock, ...overrides });
  const publisher = await output(sink, schema.parse({ proxy: "none", ...config }), context);
  onTestFinished(() => publisher.close());
  return async (payload: Uint8Array | string | Message): Promise<Message> => {
    const message = payload instanceof Message ? payload : new Message(payload);
    const [outcome] = (await publisher.send(batchOf([message]), NEVER)) ?? [];
    if (outcome?.type === "failed")
      throw new Error(`${(outcome.error as MqbError).kind}: ${describeError(outcome.error)}`);
    return sent.at(-1)!;
  };
}

/** Like `stage`, but returns only the payload. */
export async function converter(config: SchemaRegistryConfig, overrides: Partial<OpenContext> = {}) {
  const convert = await stage(config, overrides);
  return async (payload: Uint8Array | string | Message) => Buffer.from((await convert(payload)).payload);
}
