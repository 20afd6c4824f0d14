import { type ConnectorContext, errors } from "@mqb/sdk";
import { type Config, streamOf } from "./config.ts";
import type { Client } from "./connection.ts";
import { ignore } from "./errors.ts";

/**
 * Resolves with whether the stream exists, or `true` if the user may not inspect it.
 * @param isFinal Another type is a `config` error instead of a `connection` error, which the route retries.
 * @throws If the key has another type.
 */
export async function streamExists(context: ConnectorContext<Config, Client>, isFinal: boolean): Promise<boolean> {
  const { client, config, target } = context;
  const stream = streamOf(config, context);
  try {
    // EXISTS and TYPE are not in the ACL category of streams.
    await client.xinfo("GROUPS", stream).catch(ignore("NOPERM"));
    return true;
  } catch (error) {
    if (!String((error as Error).message).startsWith("WRONGTYPE")) return ignore("ERR no such key")(error) ?? false;
    const type = await client.type(stream).catch(ignore("NOPERM"));
    const reason = `the key holds a ${type ?? "value of another type"}, not a stream (WRONGTYPE)`;
    const hint = type === "list" ? `write list=${stream}` : "name another key";
    throw errors[isFinal ? "INVALID_CONFIG" : "UNAVAILABLE"]({ target, reason }, { hint });
  }
}
