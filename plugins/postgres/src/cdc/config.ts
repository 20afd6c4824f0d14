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
          "The publication whose changes are read. Its name is case-sensitive. Required unless you set `tables`. A mirror never alters this publication, so its user needs only `REPLICATION` and `SELECT`.",
        examples: ["orders_pub"],
      }),
    tables: z
      .union([text, z.array(text)])
      .nullish()
      .meta({
        description:
          "The tables to read, as a list or separated by commas. Write `name` or `schema.name`; `*` matches any characters, and a leading `!` excludes. With `publication`, this selects among its tables. Without it, mqb creates and maintains its own publications, named after the slot.",
        examples: [["public.*", "!public.sessions"]],
      }),
    consume: z.enum(CONSUME_MODES).nullish().meta({
      description:
        "Whether to read the existing rows, their changes, or both. `snapshot` reads only the existing rows, and `capture_new` only the changes that the slot has retained. `capture_all` reads the rows and then their changes; after an interruption, a row can arrive both as a row and as a change. `mirror` also reads both, picks up new tables, and copies an interrupted or altered table again after a truncate event. Default: `mirror` with `tables`, otherwise `capture_new`.",
    }),
    refresh_interval_ms: captureOptions.refresh_interval_ms,
    empty_target_on_recopy: captureOptions.empty_target_on_recopy,
    source_metadata: flag.meta({
      default: false,
      description:
        "Add metadata that says where in the log each change came from: `mqb.src.postgres_slot`, `mqb.src.postgres_lsn` and `mqb.src.postgres_ordinal`.",
    }),
    slot_name: z
      .string()
      .regex(/^[a-z0-9_]{1,63}$/, "must consist of at most 63 lowercase letters, digits and underscores")
      .nullish()
      .meta({
        default: "mq_bridge_slot",
        description:
          "The replication slot, in which the server records how far the route has read. Each route needs its own, and by default gets one that is named after it. With `tables` or `--resume`, `mqb copy` derives a name from its source and target. In mq-bridge syntax, you must set it for a mirror and with `tables`.",
      }),
    create_slot: flag.meta({
      default: true,
      description:
        "Create the slot if it does not exist. A route never replaces a slot that it has used, which it knows from its folder or its `checkpoint_store`. Set it to `false` if the route has neither, as in a container without a volume.",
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
          "The tables that `create_publication` publishes, as `name` or `schema.name`. Removing a table from this list does not remove it from the publication. Default: all tables.",
        examples: [["orders", "shop.customers"]],
      }),
    temporary_slot: flag.meta({
      default: false,
      description: "Drop the slot when the route stops. Changes made while it is stopped are not captured.",
    }),
    cursor_id: text.nullish().meta({
      description: "The name of the checkpoint in `checkpoint_store`. Default: the slot's name.",
    }),
    checkpoint_store: text.nullish().meta({
      description:
        "Where to store the checkpoint, as a path or the URL of a state store. It records the progress of a snapshot and how far the log was read, because a server crash can move the slot back. A mirror needs one. By default, a route uses a file under `.mqb/`, and `mqb copy` with `tables` uses its target if that can store checkpoints. In mq-bridge syntax, a route without it records only that it has used its slot, under `.mqb/`.",
      examples: ["file:///var/lib/mqb/orders.json"],
      "x-mqb-store": true,
    }),
    status_interval_ms: z.int().min(1).max(2_147_483_647).nullish().meta({
      default: 10_000,
      description:
        "The maximum interval between status updates to the server. The connection times out if the server does not respond for three intervals, and for at least one second. If you omit the option, mqb also waits for at least the server's `wal_sender_timeout`, or 60 seconds if that is 0.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
    ...valueOptionSchemas,
    id_hash: captureOptions.id_hash,
    old_values: flag.meta({
      default: false,
      description:
        "Add the row as it was before an update or delete, as the metadata `mqb.change.old_row`. The table, and each of its partitions, needs `REPLICA IDENTITY FULL`. Events of other tables lack this metadata, and mqb lists those tables at startup.",
    }),
    omit_generated_columns: flag.meta({
      default: false,
      description:
        "Deliver rows without their generated columns. PostgreSQL does not log those values, so by default a stream refuses such a table unless its SQL target computes the column too, and `consume: snapshot` reads them.",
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
    "x-mqb-source": { identifiedBy: ["url"], mustDiffer: ["slot_name"], defaults: { slot_name: DEFAULT_SLOT } },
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
