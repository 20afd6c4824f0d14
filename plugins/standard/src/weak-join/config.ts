import { field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

const text = z.string().min(1, { error: "expected a metadata key" });

const fields = z.strictObject({
  group_by: text.meta({
    description: "Metadata key to group by. Messages without it form one group.",
    examples: ["correlation_id"],
    "x-mqb-metadata-key": true,
  }),
  expected_count: integer(1).meta({
    description:
      "Number of messages in a complete group. With `branch_by`, the number of branches, unless `required` is set.",
    examples: [2],
  }),
  timeout_ms: milliseconds().meta({
    description: "Timeout for a group, measured from its first message.",
    examples: [5_000],
  }),
  branch_by: text.nullish().meta({
    description:
      "Metadata key that identifies a message's branch. If set, the joined message is an object keyed by branch. A message that a later one of its branch replaces counts as an incomplete group of its own.",
    "x-mqb-metadata-key": true,
  }),
  required: field(z.array(z.string()), [], { description: "Branches that complete a group; replaces the count." }),
  on_timeout: field(z.enum(["fire", "discard"]), "fire", {
    description: "Action for an incomplete group at its timeout: `fire` joins its messages, `discard` drops them.",
  }),
  ack: field(z.enum(["on_join", "on_receive"]), "on_join", {
    description:
      "When messages are acknowledged: with their joined message, or on receipt. The latter loses open groups in a crash.",
  }),
  max_open_bytes: field(integer(1), 64 * 1024 * 1024, {
    description:
      "Reading pauses while open groups, or their uncommitted batches, use this many bytes, including a fixed overhead per message.",
  }),
});

export const weakJoinSchema = fields.meta({
  "x-mqb-inside": [
    {
      others: ["sequence"],
      unless: { ack: "on_receive" },
      consequence: "a phase ends when it is fully acknowledged, which takes `timeout_ms` for incomplete groups",
    },
  ],
});

export type WeakJoinConfig = z.input<typeof weakJoinSchema>;
export type WeakJoinSettings = z.output<typeof weakJoinSchema>;
