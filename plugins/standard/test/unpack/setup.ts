import { batchOf, type Consumer, Message } from "@mqb/core/plugin";
import { fakeContext, ScriptedConsumer } from "@mqb/testkit";
import { type UnpackConfig, unpack, unpackSchema } from "../../src/unpack/definition.ts";
import { NEVER } from "../setup.ts";

/** An `unpack` around a scripted source. */
export function unpackedSource(config: UnpackConfig = {}) {
  const source = new ScriptedConsumer();
  const context = fakeContext();
  return { source, context, consumer: unpack.input!(source, unpackSchema.parse(config), context) as Consumer };
}

/** Returns the output of `unpack` for one payload. */
export async function unpacked(payload: Uint8Array, config: UnpackConfig = {}): Promise<Message[]> {
  const { source, consumer } = unpackedSource(config);
  source.push(batchOf([new Message(payload)]));
  return [...(await consumer.receive(1e6, NEVER)).batch];
}
