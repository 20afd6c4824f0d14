import { field, integer } from "@mqb/sdk";
import * as z from "zod";
import { FRAME_FORMATS } from "../pack/config.ts";

export const unpackSchema = z.strictObject({
  format: field(z.enum(FRAME_FORMATS), "mqb", { description: "Frame format; must match the sender's." }),
  max_messages: integer(0)
    .nullish()
    .meta({
      description:
        "Reject a packed message that contains more messages than this. By default, only its size limits the count.",
      examples: [100_000],
    }),
  on_error: field(z.enum(["fail", "drop"]), "fail", {
    description:
      "Action for an invalid packed message or one over `max_messages`: `fail` stops the route, `drop` drops all of it with a warning.",
  }),
});

export type UnpackConfig = z.input<typeof unpackSchema>;
export type UnpackSettings = z.output<typeof unpackSchema>;
