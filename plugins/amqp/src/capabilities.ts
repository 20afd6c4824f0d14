import type { InputCapabilities } from "@mqb/sdk";
import type { Config } from "./config.ts";

/** They hold for every type of queue, because the type is known only after connecting. */
export function capabilities({ subscribe_mode, peek, stream_offset, cursor_id }: Config): Partial<InputCapabilities> {
  return {
    redelivery: subscribe_mode ? "in-process" : "durable",
    orderedCommit: stream_offset !== "next" || cursor_id != null,
    order: subscribe_mode ? "kept" : undefined,
    originKeys: ["mqb.src.amqp_exchange", "mqb.src.amqp_routing_key"],
    metadataKeys: ["*", "mqb.src.amqp_delivery_tag", "mqb.src.amqp_redelivered", "mqb.src.amqp_delivery_mode"],
    system: { name: "amqp" },
    replies: !peek,
    bounded: !subscribe_mode,
    advances: !peek,
  };
}
