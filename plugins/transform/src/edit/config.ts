import { field, integer } from "@mqb/sdk";
import * as z from "zod";
import { NEEDS_JSON } from "../config.ts";

const paths = z.union([z.string().transform((path) => [path]), z.array(z.string())], {
  error: "expected a field or a list of fields",
});

export const editSchema = z
  .strictObject({
    set: field(
      z.record(z.string(), z.unknown()),
      {},
      {
        description:
          "Fields to add or replace. A string is a template; one that is only `${payload:…}` copies the value with its type. A missing value yields null.",
        examples: [{ status: "new", "customer.id": "${payload:customer_id}" }],
        "x-mqb-template": true,
      },
    ),
    hash: field(paths, [], {
      description: "Fields to replace with their SHA-256 in hexadecimal.",
      examples: [["email", "contacts[*].phone"]],
    }),
    hash_key: z.string().min(1).nullish().meta({
      secret: true,
      description: "Selects HMAC-SHA-256. Without a key, values that can be guessed can be recovered from their hash.",
    }),
    mask: field(paths, [], { description: "Fields whose characters are replaced with `*`." }),
    mask_keep_last: field(integer(0), 0, {
      description: "The number of final characters that `mask` keeps of a longer value.",
    }),
    remove: field(paths, [], { description: "Fields to remove." }),
    metadata: field(
      z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
      {},
      {
        description:
          "Metadata to set. A string is a template. Null or a missing value removes the key. A key with `*` and the value null removes all keys that match.",
        examples: [{ tenant: "${payload:tenant}", "mqb.kafka.*": null }],
        "x-mqb-template": true,
      },
    ),
  })
  .meta({ "x-mqb-order": NEEDS_JSON });

/** The `edit` options as a user writes them. */
export type EditConfig = z.input<typeof editSchema>;
export type EditSettings = z.output<typeof editSchema>;
