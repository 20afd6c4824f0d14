import { CONSUME_MODES, captureOptions } from "@mqb/cdc";
import { tlsSchema } from "@mqb/net";
import { responseTimeoutSchema } from "@mqb/net/unstable";
import { valueOptionSchemas } from "@mqb/sql/unstable";
import * as z from "zod";

const text = z.string().min(1);
const flag = z.boolean().nullish();

export const cdcSchema = z
  .strictObject({
    url: text.meta({
      description: "The database URL. The user needs the REPLICATION SLAVE and REPLICATION CLIENT privileges.",
      examples: ["mysql://replicator@db.example/shop"],
    }),
    tables: z
      .union([text, z.array(text)])
      .nullish()
      .meta({
        description:
          "The tables to read, as a list or separated by commas: `name` or `database.name`, where `*` matches any characters and a leading `!` excludes. Default: all tables of the URL's database.",
        examples: [["orders", "crm.*"]],
      }),
    consume: z.enum(CONSUME_MODES).nullish().meta({
      description:
        "`capture_new` (the default without `tables`): changes from the stored position, or from now. `capture_all`: the existing rows, then changes; after an interruption, a change can repeat a row that was already delivered. `snapshot`: the existing rows only. `mirror` (the default with `tables`): like `capture_all`, but new tables are copied too, and an interrupted or altered table is copied again after a truncate event.",
    }),
    refresh_interval_ms: captureOptions.refresh_interval_ms,
    empty_target_on_recopy: captureOptions.empty_target_on_recopy,
    cursor_id: text.nullish().meta({
      description: "The name of the position in `checkpoint_store`. Required except with `consume: snapshot`.",
      examples: ["orders"],
    }),
    checkpoint_store: text.nullish().meta({
      description:
        "A path or state store URL for the position, which the server does not store. Required except with `consume: snapshot`. `mqb copy` with `tables` uses its target if that can store it.",
      examples: ["file:///var/lib/mqb/orders.json"],
      "x-mqb-store": true,
    }),
    server_id: z.int().min(1).max(4_294_967_295).nullish().meta({
      description: "The replica id of this reader, unique among all readers and replicas. Default: random.",
    }),
    heartbeat_ms: z.int().min(100).max(4_000_000).nullish().meta({
      default: 10_000,
      description:
        "The server's heartbeat interval. The connection times out after three missed heartbeats. The position is stored at least this often, even if only other tables change.",
    }),
    source_metadata: flag.meta({
      default: false,
      description: "Add each message's position as `mqb.src.mysql_source`, `_position` and `_ordinal`.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
    timestamps: valueOptionSchemas.timestamps,
    id_hash: captureOptions.id_hash,
    old_values: flag.meta({
      default: false,
      description: "Add the row before an update or delete as the metadata `mqb.change.old_row`.",
    }),
    split_key_change: flag.meta({
      default: false,
      description: "Deliver an update that changes the primary key as a delete and an insert.",
    }),
  })
  .meta({
    "x-mqb-examples": [{ url: "mysql://app@localhost/shop", tables: ["orders"] }],
    "x-mqb-plaintext": {
      schemes: {
        mysql: "ssl-mode=REQUIRED or stricter in the URL",
        mariadb: "ssl-mode=REQUIRED or stricter in the URL",
      },
    },
    "x-mqb-groups": {
      common: "url tables consume cursor_id checkpoint_store",
      connection: "server_id heartbeat_ms response_timeout_ms",
    },
    "x-mqb-source": { identifiedBy: ["url"], mustDiffer: ["cursor_id"] },
  });

export type CdcConfig = z.output<typeof cdcSchema>;
/** The options of a `mysql_cdc` endpoint. */
export type CdcOptions = z.input<typeof cdcSchema>;

/** The owner of the position, as shown in metadata. */
export function sourceName({ cursor_id: id }: CdcConfig): string {
  return id ?? "snapshot";
}
