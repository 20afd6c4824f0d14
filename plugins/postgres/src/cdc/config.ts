import { CONSUME_MODES, captureOptions, consumeOf } from "@mqb/cdc";
import { tlsSchema } from "@mqb/net";
import { responseTimeoutSchema } from "@mqb/net/unstable";
import { fitIdentifier } from "@mqb/sdk/unstable";
import { DEFAULT_SLOT, valueOptionSchemas } from "@mqb/sql/unstable";
import * as z from "zod";

const text = z.string().min(1);
const flag = z.boolean().nullish();

export const cdcSchema = z
  .strictObject({
    url: text.meta({
      description: "The database URL. The user needs the REPLICATION attribute.",
      examples: ["postgres://replicator@db.example/shop"],
    }),
    publication: z
      .string()
      .regex(/^[A-Za-z0-9_]{1,63}$/, "must consist of at most 63 letters, digits and underscores")
      .nullish()
      .meta({
        description:
          "The publication to read (case-sensitive). Required unless `tables` is set. A mirror never changes it, and needs only `REPLICATION` and `SELECT`.",
        examples: ["orders_pub"],
      }),
    tables: z
      .union([text, z.array(text)])
      .nullish()
      .meta({
        description:
          "The tables to read, as a list or separated by commas: `name` or `schema.name`, where `*` matches any characters and a leading `!` excludes. With `publication`, they select among its tables. Otherwise mqb creates and maintains the publications for them, named after the slot.",
        examples: [["public.*", "!public.sessions"]],
      }),
    consume: z.enum(CONSUME_MODES).nullish().meta({
      description:
        "`capture_new` (the default without `tables`): changes from the slot's position. `capture_all`: the existing rows, then changes; after an interruption, a change can repeat a row that was already delivered. `snapshot`: the existing rows only. `mirror` (the default with `tables`): like `capture_all`, but new tables are copied too, and an interrupted or altered table is copied again after a truncate event.",
    }),
    refresh_interval_ms: captureOptions.refresh_interval_ms,
    empty_target_on_recopy: captureOptions.empty_target_on_recopy,
    source_metadata: flag.meta({
      default: false,
      description: "Add each message's position as `mqb.src.postgres_slot`, `_lsn` and `_ordinal`.",
    }),
    slot_name: z
      .string()
      .regex(/^[a-z0-9_]{1,63}$/, "must consist of at most 63 lowercase letters, digits and underscores")
      .nullish()
      .meta({
        default: "mq_bridge_slot",
        description:
          "The replication slot, which stores the position. Each route needs its own. Required for a mirror and with `tables`; `mqb copy` derives it from the source and target.",
      }),
    create_slot: flag.meta({
      default: true,
      description:
        "Create the slot if it is missing. Set it to `false` in production, so that a slot lost in a failover is an error even without a `checkpoint_store`.",
    }),
    create_publication: flag.meta({
      default: false,
      description: "Create `publication` if it is missing, and add the tables in `publication_tables` to it.",
    }),
    publication_tables: z
      .array(text)
      .nullish()
      .meta({
        description:
          "The tables for `create_publication`, as `name` or `schema.name`. Default: all tables. Tables are never removed from the publication.",
        examples: [["orders", "shop.customers"]],
      }),
    temporary_slot: flag.meta({
      default: false,
      description: "Drop the slot when the route stops. Changes made while it is stopped are not captured.",
    }),
    cursor_id: text.nullish().meta({
      description: "The name of the position in `checkpoint_store`. Default: the slot name.",
    }),
    checkpoint_store: text.nullish().meta({
      description:
        "A path or state store URL for the snapshot progress and a copy of the position, which survives a server crash that resets the slot to an older position. Required for a mirror; `mqb copy` uses its target if that can store it.",
      examples: ["file:///var/lib/mqb/orders.json"],
      "x-mqb-store": true,
    }),
    status_interval_ms: z.int().min(1).max(2_147_483_647).nullish().meta({
      default: 10_000,
      description:
        "The maximum interval between status updates to the server. The connection times out after three intervals without a response (at least one second). If unset, the timeout is at least the server's `wal_sender_timeout`, or 60 s if that is 0.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
    ...valueOptionSchemas,
    id_hash: captureOptions.id_hash,
    old_values: flag.meta({
      default: false,
      description:
        "Add the row before an update or delete as the metadata `mqb.change.old_row`. PostgreSQL logs it only for tables with `REPLICA IDENTITY FULL`, which each partition needs too; the events of other tables lack the entry, and mqb names those tables at startup.",
    }),
    split_key_change: flag.meta({
      default: false,
      description: "Deliver an update that changes the key as a delete and an insert.",
    }),
  })
  .meta({
    "x-mqb-examples": [{ url: "postgres://app@localhost/shop", tables: ["orders"] }],
    "x-mqb-plaintext": {
      schemes: {
        postgres: "sslmode=require or stricter in the URL",
        postgresql: "sslmode=require or stricter in the URL",
      },
    },
    "x-mqb-groups": {
      common: "url tables consume cursor_id checkpoint_store",
      connection: "response_timeout_ms",
      "publication and slot":
        "publication create_publication publication_tables slot_name create_slot temporary_slot status_interval_ms",
    },
    "x-mqb-source": { identifiedBy: ["url", "publication"], mustDiffer: ["slot_name"] },
  });

export type CdcConfig = z.output<typeof cdcSchema>;
/** The options of a `postgres_cdc` endpoint. */
export type CdcOptions = z.input<typeof cdcSchema>;

export function slotOf({ slot_name: slot }: CdcConfig): string {
  return slot ?? DEFAULT_SLOT;
}

/** Whether the source is a mirror over a publication that mqb only reads. */
export function mirrorsPublication(config: CdcConfig): config is CdcConfig & { readonly publication: string } {
  return config.publication != null && consumeOf(config) === "mirror";
}

/** Without `publication`, the second publication has only inserts and truncates, for tables without a replica identity. */
export function publicationsOf(config: CdcConfig): readonly [all: string, insertOnly?: string] {
  if (config.publication != null) return [config.publication];
  const slot = slotOf(config);
  return [slot, fitIdentifier(`${slot}_inserts`)];
}
