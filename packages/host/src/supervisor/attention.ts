import * as z from "zod";

export const attentionSchema = z
  .object({ reason: z.enum(["rejecting", "waiting", "source_missing"]), message: z.string() })
  .describe("Set while the route delivers nothing although it should, even if it is healthy");
