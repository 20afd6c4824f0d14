import { field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";
import { parseAddress } from "./address.ts";

/** Default topic capacity, in batches. */
export const DEFAULT_CAPACITY = 100;

const name = z.string().nullish();

export const memorySchema = z
  .strictObject({
    topic: name.meta({
      description:
        "Topic name, shared by the routes of one bridge. `ipc://NAME`, `ipc:///PATH`, `unix:///PATH` and, on Windows, `pipe://NAME` connect processes. Required unless `url` is set. An output accepts a template for an in-process topic.",
      "x-mqb-template": "required",
      examples: ["orders", "memory://orders", "ipc:///run/app/orders.sock"],
    }),
    url: name.meta({ description: "Alias of `topic`.", "x-mqb-template": "required" }),
    capacity: integer(1).nullish().meta({
      default: DEFAULT_CAPACITY,
      description:
        "Topic capacity in batches; a full topic blocks the sender. The largest value among the topic's endpoints applies. For IPC, the maximum number of batches that the input reads ahead.",
    }),
    subscribe_mode: field(z.boolean(), false, {
      description: "Delivers every message to every input of the topic, instead of to one of them.",
    }),
    request_reply: field(z.boolean(), false, {
      description: "Output: wait for a reply to each message, matched by `correlation_id`.",
    }),
    request_timeout_ms: field(milliseconds(1), 30_000, { description: "Output: reply timeout." }),
    enable_nack: z.boolean().nullish().meta({
      description:
        "Input: requeue messages that fail or are unsettled when the input closes; otherwise they are lost. Default: `true` for IPC, otherwise `false`.",
    }),
  })
  .meta({ "x-mqb-source": { identifiedBy: ["topic"], mustMatch: ["subscribe_mode"] } })
  .transform(({ topic, url, capacity, enable_nack: nack, ...rest }, context) => {
    const reportIssue = (at: string, message: string): never => {
      context.addIssue({ code: "custom", path: [at], message });
      return z.NEVER;
    };
    const at = topic == null && url != null ? "url" : "topic";
    if (topic != null && url != null) return reportIssue("url", "`url` is an alias of `topic`: set only one of them");
    const configured = topic ?? url;
    if (configured == null) return reportIssue("topic", "a memory endpoint needs a `topic`");
    const address = parseAddress(configured);
    if ("error" in address) return reportIssue(at, address.error);
    return {
      ...rest,
      topic: address.topic,
      ...(nack == null ? {} : { enable_nack: nack }),
      ...(capacity == null ? {} : { capacity }),
      ...(address.ipc ? { ipc: address.ipc } : {}),
    };
  });

/** Memory endpoint configuration. */
export type MemoryConfig = z.input<typeof memorySchema>;
export type MemorySettings = z.output<typeof memorySchema>;
