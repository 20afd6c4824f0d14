import type { ConnectContext } from "@mqb/sdk";
import { Channel, callMetadata } from "./client.ts";
import { type Config, requestTimeoutMs } from "./config.ts";
import { statusOf } from "./errors.ts";
import { REFLECTION_PATHS } from "./protocol.ts";

/** Connects, and verifies with an empty reflection call that the peer is a gRPC server that accepts the credentials. */
export async function connectNow(config: Config, context: ConnectContext): Promise<Channel> {
  const { signal, target } = context;
  const options = { metadata: callMetadata(config, target), timeoutMs: requestTimeoutMs(config), signal };
  const channel = await Channel.create(config, context);
  try {
    await channel.connect(signal);
    const { error } = await channel.exchange(REFLECTION_PATHS[0]!, [], options);
    const lacksReflection = statusOf(error) === "UNIMPLEMENTED" || statusOf(error) === "PERMISSION_DENIED";
    if (error && (!lacksReflection || /HTTP status code/.test(error.details))) throw error;
    return channel;
  } catch (error) {
    channel.close();
    throw error;
  }
}
