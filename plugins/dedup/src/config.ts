import * as z from "zod";

const TTL = "expected an integer number of seconds, at least 1";
const template = z.string().min(1, { error: "expected a template such as ${payload:order_id}" });

/** The options of the `deduplication` middleware. */
export const deduplicationSchema = z
  .strictObject({
    store: z
      .string()
      .min(1, { error: "expected a URL or a path" })
      .nullish()
      .meta({
        "x-mqb-store": { except: ["memory", "file", "sled"] },
        description:
          "Where the keys are kept: `memory://[name][?max_keys=N]` in this process, `file:///folder[?durable=true]` (also `sled:///folder`, or a path) on disk, or the URL of any other installed state store, such as `postgres://host/db[/table]`, which several processes can share. Required unless `sled_path` is set.",
        examples: [
          "memory://orders?max_keys=5000000",
          "file:///var/lib/mqb/dedup?durable=true",
          "postgres://app@db.example/shop",
        ],
      }),
    sled_path: z
      .string()
      .min(1, { error: "expected a path" })
      .nullish()
      .meta({
        description: "An older alternative to `store`: the path of a directory",
        examples: ["/var/lib/mqb/dedup"],
      }),
    ttl_seconds: z
      .int({ error: TTL })
      .min(1, { error: TTL })
      .meta({ description: "How long a key is remembered after its message was accepted", examples: [3600] }),
    key: z
      .union([template, z.array(template).min(1, { error: "expected at least one template" })], {
        error: "expected a template such as ${payload:order_id}, or a list of them",
      })
      .nullish()
      .meta({
        description:
          "The identity of a message: a template, or a list of templates that are compared individually. If a value is missing or null, the message id is used. Default: the message id, which most sources generate on each read.",
        examples: ["${payload:order_id}", ["${payload:tenant}", "${payload:order_id}"]],
        "x-mqb-field-name": true,
        "x-mqb-template": "required",
      }),
    replay_response: z.boolean().nullish().meta({
      default: false,
      description: "Store each reply with its key, and return it for duplicate requests",
    }),
  })
  .meta({
    "x-mqb-examples": [{ key: "${payload:order_id}", ttl_seconds: 3600 }],
    "x-mqb-order": [{ side: "input", others: ["aggregate"], handles: "before", consequence: "duplicates are counted" }],
    "x-mqb-identity": "key",
    "x-mqb-option-hints": {
      "keep last latest":
        "the first message of each key is kept; for the last, copy to 'sqlite://latest.db?table=latest&key=FIELD' and read that table; on a Kafka source, key_field=FIELD supplies the key and applies tombstones",
    },
  });

/** The options before validation. */
export type DeduplicationConfig = z.input<typeof deduplicationSchema>;
export type DeduplicationSettings = z.output<typeof deduplicationSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly deduplication: DeduplicationConfig;
  }
  interface MiddlewareSides {
    readonly deduplication: "input";
  }
}
