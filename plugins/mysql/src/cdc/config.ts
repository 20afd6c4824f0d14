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
          "The tables to read, as a list or separated by commas. Write `name` or `database.name`; `*` matches any characters, and a leading `!` excludes. Default: all tables of the URL's database.",
        examples: [["orders", "crm.*"]],
      }),
    consume: z.enum(CONSUME_MODES).nullish().meta({
      description:
        "Whether to read the existing rows, their changes, or both. `snapshot` reads only the existing rows, and `capture_new` only the changes since the checkpoint, or from now on if there is none. `capture_all` reads the rows and then their changes; after an interruption, a row can arrive both as a row and as a change. `mirror` also reads both, picks up new tables, and copies an interrupted or altered table again after a truncate event. Default: `mirror` with `tables`, otherwise `capture_new`.",
    }),
    refresh_interval_ms: captureOptions.refresh_interval_ms,
    empty_target_on_recopy: captureOptions.empty_target_on_recopy,
    cursor_id: text.nullish().meta({
      description:
        "The name of the checkpoint in `checkpoint_store`. A route chooses one for you, and so does `mqb copy` with `tables` or `--resume`. Otherwise it is required, except with `consume: snapshot`.",
      examples: ["orders"],
    }),
    checkpoint_store: text.nullish().meta({
      description:
        "Where to store the checkpoint, as a path or the URL of a state store. MySQL does not record how far a reader has got, so every mode except `consume: snapshot` needs one. By default, a route uses a file under `.mqb/`, and `mqb copy` with `tables` uses its target if that can store checkpoints. There is no default in mq-bridge syntax.",
      examples: ["file:///var/lib/mqb/orders.json"],
      "x-mqb-store": true,
    }),
    server_id: z.int().min(1).max(4_294_967_295).nullish().meta({
      description:
        "The server ID with which mqb connects as a replica. It must differ from those of all other replicas and readers of the binary log. Default: a random number.",
    }),
    heartbeat_ms: z.int().min(100).max(4_000_000).nullish().meta({
      default: 10_000,
      description:
        "How often the server sends a heartbeat. The connection times out after three missed heartbeats. The checkpoint is stored at least this often, even if only other tables change.",
    }),
    source_metadata: flag.meta({
      default: false,
      description:
        "Add metadata that says where in the log each change came from: `mqb.src.mysql_source`, `mqb.src.mysql_position` and `mqb.src.mysql_ordinal`.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
    timestamps: valueOptionSchemas.timestamps,
    id_hash: captureOptions.id_hash,
    old_values: flag.meta({
      default: false,
      description: "Add the row as it was before an update or delete, as the metadata `mqb.change.old_row`.",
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
