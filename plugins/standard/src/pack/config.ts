import { field, integer } from "@mqb/sdk";
import * as z from "zod";

export const FRAME_FORMATS = ["mqb", "benthos_binary"] as const;

export const packSchema = z
  .strictObject({
    format: field(z.enum(FRAME_FORMATS), "mqb", {
      description:
        "Frame format: `mqb` preserves payload, id and metadata; `benthos_binary` only payloads, like `archive: binary` in Redpanda Connect.",
    }),
    max_messages: field(integer(1), 1000, { description: "Maximum number of messages per packed message." }),
    max_bytes: field(integer(1), 4 * 1024 * 1024, {
      description: "Maximum size of a packed message. A larger single message is packed alone.",
    }),
    drop_message_id: field(z.boolean(), false, {
      description: "Omit message ids, saving 16 bytes per message. The reader generates new ids.",
    }),
  })
  .meta({ "x-mqb-sets": ["mqb.pack.count"] });

export type PackConfig = z.input<typeof packSchema>;
export type PackSettings = z.output<typeof packSchema>;
