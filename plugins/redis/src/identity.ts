import { addressOf, type EndpointIdentity, type RawConfig } from "@mqb/sdk/commands";
import type { Config } from "./config.ts";
import { isSentinelUrl } from "./url.ts";

export function identity({ url, stream, list, channel, key, hash }: Config): EndpointIdentity {
  // With Sentinel, the path begins with the primary's name. Which server is the primary does not matter.
  const isSentinel = isSentinelUrl(url);
  const { server, path } = addressOf(url, isSentinel ? 26379 : 6379);
  const database = isSentinel ? path.replace(/\/0$/, "") : path || "0";
  return { server, database, stream, list, channel, key, hash };
}

export function restartWarning(written: RawConfig): string | undefined {
  if (written["channel"] != null)
    return "a channel retains no messages, so the route misses those that are published while it is stopped; use a stream to keep them";
  if (written["list"] != null && written["delete_acked"] !== true)
    return "a list has no position, so each start reads all of it again; set delete_acked=true to take its elements as they arrive";

  const option = ["subscriber_mode", "peek"].find((name) => written[name] === true);
  return option && `${option} stores no position, so a restart repeats or misses entries; remove it`;
}
