import { integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

export const bufferSchema = z
  .strictObject({
    max_messages: integer(1).meta({
      description: "Number of messages that triggers a flush. An output does not split a larger batch.",
      examples: [500],
    }),
    max_delay_ms: milliseconds().meta({
      description:
        "Maximum wait before a flush. With 0, an output only collects messages while the previous batch is in flight.",
      examples: [20],
      "x-mqb-send-delay": true,
    }),
  })
  .meta({
    "x-mqb-sequential": "batches may reach the destination in another order than they were read in",
    "x-mqb-order": [
      {
        side: "output",
        others: ["pack"],
        handles: "before",
        consequence: "each packed message contains only the messages of one send",
      },
    ],
  });

export type BufferConfig = z.input<typeof bufferSchema>;
export type BufferSettings = z.output<typeof bufferSchema>;
