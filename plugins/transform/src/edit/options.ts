import { field, integer } from "@mqb/sdk";
import * as z from "zod";
import { NEEDS_JSON } from "../config.ts";

/** A comma separates fields, except in a quoted key. */
const LISTED_PATH = /(?:^|,)((?:\["(?:[^"\\]|\\.)*"\]|\['(?:[^'\\]|\\.)*'\]|[^,])*)/gs;
const splitPaths = (text: string): string[] => Array.from(text.matchAll(LISTED_PATH), ([, path]) => path!.trim());

const NEEDS_KEY =
  "without a secret key, anyone can reverse a hash by guessing; set hash_key, or hash_key: false for plain SHA-256";

const paths = z.union([z.string().transform(splitPaths), z.array(z.string())], {
  error: "expected a field or a list of fields",
});

export const editSchema = z
  .strictObject({
    wrap: z
      .string()
      .min(1)
      .nullish()
      .meta({
        description:
          "First replace the payload, which may be any text, with an object that has it as a string in this field. Templates and expressions can still read the fields of a JSON payload.",
        examples: ["payload"],
      }),
    rename: field(
      z.record(z.string(), z.string().min(1)),
      {},
      {
        description:
          "Top-level fields and their new names. They keep their position, and the other options use the new names. The payload is written as compact JSON.",
        examples: [{ price: "amount" }],
      },
    ),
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
    compute: field(
      z.record(z.string(), z.string().min(1)),
      {},
      {
        description:
          "Like `set`, with expressions in which numeric text is a number. They see the fields of `set`, but not each other's results. The result is null if a field that it needs is. Requires @mqb/expression.",
        examples: [{ total: "price * quantity", email: "lower(email)" }],
        "x-mqb-expression": true,
      },
    ),
    epoch: field(
      z.record(z.string(), z.enum(["s", "ms", "us", "ns"])),
      {},
      {
        description:
          "The fields with Unix times, and their units. They become ISO 8601 in UTC, which typed targets store as timestamps.",
        examples: [{ created_at: "ms", "header.time": "s" }],
      },
    ),
    hash: field(paths, [], {
      description:
        "Fields to replace with their HMAC-SHA-256 in hexadecimal. A key or header that repeats the value gets the same hash.",
      examples: [["email", "contacts[*].phone"]],
    }),
    hash_key: z
      .union([z.literal(false), z.string().min(1, "expected a key that is not empty")], {
        error: "expected a key, or false",
      })
      .nullish()
      .meta({
        secret: true,
        description:
          "The secret key of `hash`, which requires it. `false` selects plain SHA-256, from which a value that can be guessed can be recovered.",
      }),
    mask: field(paths, [], { description: "Fields whose characters are replaced with `*`." }),
    mask_keep_last: field(integer(0), 0, {
      description: "The number of final characters that `mask` keeps of a longer value.",
    }),
    record_key: z.enum(["hash", "keep"]).nullish().meta({
      description:
        "Whether to hash or keep the key of every Kafka record that is not a change event. By default, a key is hidden if it repeats a hidden field.",
    }),
    remove: field(paths, [], { description: "Fields to remove." }),
    keep: field(paths, [], {
      description: "Finally keep only these fields, in this order. A field that a message lacks is null.",
      examples: [["id", "name", "address.city"]],
    }),
    on_omitted: z.enum(["drop", "fail"]).nullish().meta({
      description:
        "For a field that `keep` omits. `fail` stops the route, and is the default in a copy that deletes rows or documents from its source.",
      default: "drop",
    }),
    expect: field(z.array(z.string()), [], {
      description:
        "Templates whose fields are reported if no message has them, or the paths of optional fields, which fail a copy only if they look misspelled. A copy lists those of its target.",
      examples: [["${payload:region}"]],
      "x-mqb-template": true,
    }),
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
  .refine(({ hash, hash_key }) => hash.length === 0 || hash_key != null, {
    path: ["hash"],
    error: NEEDS_KEY,
  })
  .refine(({ record_key, hash_key }) => record_key !== "hash" || hash_key != null, {
    path: ["record_key"],
    error: NEEDS_KEY,
  })
  // Removes `hash_key: false`, which a URI gives as text. A dead letter identifies the steps that it has passed by their
  // options, and stored letters have no `hash_key` for a plain hash.
  .overwrite(({ hash_key, ...others }) =>
    String(hash_key) === "false" || hash_key === undefined ? others : { ...others, hash_key },
  )
  .meta({
    "x-mqb-examples": [{ rename: { price: "amount" }, set: { status: "new" } }],
    "x-mqb-order": NEEDS_JSON,
  });

/** The `edit` options as a user writes them. */
export type EditConfig = z.input<typeof editSchema>;
export type EditSettings = z.output<typeof editSchema>;
