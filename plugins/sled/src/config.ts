import { field } from "@mqb/sdk";
import * as z from "zod";

export const schema = z.strictObject({
  path: z
    .string()
    .min(1)
    .meta({ description: "The database directory, created if missing.", examples: ["/var/lib/mqb/queue"] }),
  tree: field(z.string(), "default", {
    description: "The name of a queue within the database. An output accepts a template.",
    "x-mqb-template": "required",
  }),
  delete_after_read: field(z.boolean(), false, {
    "x-mqb-side": "input",
    description: "Queue mode: start at the oldest message and delete each one when it is acknowledged.",
  }),
  read_from_start: field(z.boolean(), false, {
    "x-mqb-side": "input",
    description:
      "Without `delete_after_read`: start at the oldest message instead of after the newest. Outside mq-bridge syntax, it defaults to `true`.",
  }),
});

/** The configuration of `sled` as a user writes it. */
export type SledConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;
