import { tlsSchema } from "@mqb/net";
import { responseTimeoutSchema } from "@mqb/net/unstable";
import { RESTART_IF_EMPTY } from "@mqb/sdk/tables";
import * as z from "zod";
import { valueOptionSchemas } from "./value-format.ts";

const input = { "x-mqb-side": "input" } as const;
const output = { "x-mqb-side": "output" } as const;
const text = z.string().min(1).nullish();
const commaSeparated = { "x-mqb-type-hint": 'write the names in one string, as in "a,b"' };
const flag = z.boolean().nullish();
const millis = z.number().int().nonnegative().max(2_147_483_647).nullish();

export const sqlxSchema = z
  .strictObject({
    url: z
      .string()
      .min(1)
      .meta({
        description:
          "The URL of the database. Its scheme selects the driver: `postgres`, `mysql`, `mariadb`, `sqlite`, or that of another installed plugin.",
        examples: ["postgres://app@db.example/shop", "sqlite:///var/lib/mqb/orders.db"],
      }),
    username: text.meta({ description: "The user name. Overrides the one in the URL." }),
    password: z.string().nullish().meta({ secret: true, description: "Overrides the password in the URL." }),
    table: text.meta({
      "x-mqb-template": "required",
      description:
        "The table to read or write, as `table` or `schema.table`. Put double quotes around a name that contains a dot. A target accepts placeholders, as in `orders_${payload:region}`. A target without `table` applies each change event to a table named like the one that it came from. On a source with `publication`, it only names the table for `create_publication`, and does not filter the changes.",
      examples: ["orders"],
    }),
    schema: text.meta({
      ...output,
      description:
        "The PostgreSQL schema in which a target without `table` writes its tables, as in a mirror. Default: the schema of each source table, or the name of its MySQL database. In a URI, it also qualifies `table` and `tables`: `?schema=sales&table=orders` means `sales.orders`.",
      examples: ["public"],
    }),
    insert_query: text.meta({
      ...output,
      "x-mqb-template": true,
      description:
        "Your own SQL statement to run for each message. Placeholders such as `${payload:id}` and `${metadata:key}` are bound as parameters, so a message cannot inject SQL. Without this option and `columns`, the statement is `INSERT INTO <table> (payload) VALUES (?)`.",
      examples: ["INSERT INTO orders (id, total) VALUES (${payload:id}, ${payload:total}) ON CONFLICT (id) DO NOTHING"],
    }),
    columns: z
      .enum(["auto", "detect"])
      .nullish()
      .meta({
        ...output,
        description:
          "Write each top-level field of the JSON payload to the column of the same name. `auto` omits a field that has no column, with a warning. `detect`, the default in a URI, rejects such a message, and also one with a value that the database would reinterpret, such as `007` for an integer. If the table has a `payload` column and the messages have no such field, `detect` stores each whole message there; see `fill_columns`.",
      }),
    fill_columns: flag.meta({
      ...output,
      description:
        "Write fields to their columns even if the table has a nullable `payload` column, which would otherwise get the whole message. It applies with `columns: detect`, if every field has a column. It is turned on automatically, except in mq-bridge syntax.",
    }),
    add_columns: z
      .union([z.boolean(), z.literal("auto")])
      .nullish()
      .meta({
        ...output,
        description:
          "Before writing the first row, add the source's columns that the existing table lacks. `auto` does so only if the source also has every column of the table, and is the default of `mqb copy --overwrite`. Requires `columns`.",
      }),
    key: text.meta({
      ...output,
      ...commaSeparated,
      description:
        "The columns that identify a row, separated by commas. Each write becomes an upsert: a message whose key already exists updates that row. The columns need a unique index. Requires `columns`, which a URI sets for you.",
      examples: ["id"],
    }),
    on_conflict: z
      .enum(["fail", "skip", "update"])
      .nullish()
      .meta({
        ...output,
        description:
          "What to do with a row whose key already exists. `update` updates the stored row, which it finds by `key` or else by the primary key. `skip` keeps the stored row and counts a duplicate; without `key`, any unique index counts. `fail` rejects the new row. Default: `update` if you set `key` or the source has a `cursor_column`, otherwise `fail`. Requires `columns`.",
      }),
    apply_changes: flag.meta({
      ...output,
      description:
        "Apply change events as inserts, updates and deletes, matching rows by `key` or else by the primary key. With `false`, each event is written as an ordinary row. It is turned on automatically if the source is a change stream; set it yourself for events that arrive another way, such as through a broker, or they cause an error. In mq-bridge syntax, a change stream is applied by default only with `key`, with `on_conflict: update`, without `table` or in a mirror, and is otherwise inserted. With `table`, it requires `columns`.",
    }),
    exactly_once: flag.meta({
      ...output,
      description:
        "Write each message exactly once, even without a key. The source's checkpoint is stored in the table `mqb_positions`, in the same transaction as the rows, so redelivered messages can be skipped. The source must be Kafka, JetStream, a SQL cursor or a change stream.",
    }),
    json_strings: z
      .enum(["parse", "keep"])
      .nullish()
      .meta({
        ...output,
        description:
          'How a string is written to a JSON column. `parse` treats it as JSON text, so `"[1]"` becomes an array; use it for rows from MySQL or SQLite. `keep` stores it as a JSON string; use it for rows from PostgreSQL. If the source reports its column types, mqb chooses by those. Otherwise the default is `parse`, or `keep` for a PostgreSQL target with `value_format: standard`. Requires `columns`.',
      }),
    invalid_dates: z
      .enum(["reject", "set_null", "clamp"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "What to do with an invalid date or timestamp, such as `0000-00-00`, `2024-00-10` or `2024-02-30`. For MySQL, that includes `infinity` and years before 1 or after 9999. `reject` rejects the message if the database cannot store the value. `set_null` writes NULL. `clamp` writes the nearest date that the column can store.",
      }),
    invalid_times: z
      .enum(["reject", "set_null", "clamp"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "What to do with a time that is negative or later than `24:00:00`, which MySQL's TIME allows. `reject` rejects the message if the database cannot store the value. `set_null` writes NULL. `clamp` writes `00:00:00` or `24:00:00`.",
      }),
    nul_characters: z
      .enum(["reject", "remove", "replace"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "What to do with NUL characters in text, JSON and arrays, which PostgreSQL cannot store. `reject` rejects the message if the database cannot store them. `remove` omits them. `replace` writes U+FFFD instead.",
      }),
    extra_column: text.meta({
      ...output,
      description:
        "The column that collects all fields without a column of their own, as one JSON object. Requires `columns`.",
    }),
    auto_create_table: flag.meta({
      ...output,
      description:
        "Create the table if it does not exist. With `columns`, it gets the source's column types, or types inferred from the first rows. Without `columns`, it is a queue table with `id`, `payload`, `locked_until` and `created_at`. It is on by default in a URI, and for a target without `table`.",
    }),
    bulk_copy: flag.meta({
      ...output,
      default: false,
      description:
        "Write rows with PostgreSQL's `COPY`, which is faster than `INSERT`. If you omit it, mqb still uses `COPY` for a table that the route creates or replaces, and for rows from a PostgreSQL table with the same column types. Set it to `false` to prevent that.",
    }),
    advance_sequences: flag.meta({
      ...output,
      default: false,
      description:
        "When the target closes, advance the sequence of each unique serial or identity column to the greatest stored value, so that later inserts do not collide with copied IDs. PostgreSQL only. It is turned on automatically if the source is a file, table, collection or download, except in mq-bridge syntax.",
    }),
    load_mode: z
      .enum(["replace"])
      .nullish()
      .meta({
        ...output,
        description:
          "Set it to `replace` to replace all rows of the table in one step. The source must have an end, like a file or a table. A failed or interrupted run leaves the table unchanged. In a mirror, `replace` instead allows the initial snapshot to remove the rows that the target already has. By default, rows are added and each batch is committed separately.",
      }),
    lookup_query: text.meta({
      ...output,
      "x-mqb-template": true,
      description:
        "Run this query for each message, and reply with its first row as a JSON object. Use it in a `lookup` step. Placeholders are bound as parameters, as in `insert_query`.",
      examples: ["SELECT name FROM customers WHERE id = ${payload:customer_id}"],
    }),
    tables: text.meta({
      ...input,
      ...commaSeparated,
      description:
        "Read several tables once, and deliver each row as an insert event. Separate the names with commas. `*` matches any characters and a leading `!` excludes, so `*,!logs` reads every table except `logs`. In a PostgreSQL or MySQL URI, it is short for `postgres-cdc` or `mysql-cdc` with `consume=snapshot`.",
      examples: ["*,!logs"],
    }),
    where: text.meta({
      ...input,
      description: "Read only the rows of `table` that match this SQL condition.",
      examples: ["status = 'paid' and total > 10"],
    }),
    select_columns: text.meta({
      ...input,
      ...commaSeparated,
      description:
        "Read only these columns of `table`, separated by commas. It needs a table that is read once, so it does not work for a queue, an outbox, or a cursor that keeps polling or stores a checkpoint. Default: all columns.",
      examples: ["id,total"],
    }),
    query: text.meta({
      ...input,
      description: "Run this SELECT once, and deliver each row as a JSON object.",
      examples: ["SELECT country, count(*) AS orders FROM orders GROUP BY country"],
    }),
    delete_after_read: flag.meta({
      ...input,
      default: false,
      description:
        "Read the table as a queue, and delete each row when its message is acknowledged. A queue table has the columns `id`, `payload` and `locked_until`. Its other columns, except `created_at`, become metadata. In mq-bridge syntax, a queue row that is not deleted is delivered again when its 60-second lease expires.",
    }),
    outbox_order: text.meta({
      ...input,
      description:
        "Read the table as a transactional outbox, sorted by this column. Each committed row is delivered, and deleted when it is acknowledged. The column `payload` becomes the payload, and the other columns become metadata. Only one process reads the outbox at a time.",
      examples: ["id"],
    }),
    peek: flag.meta({
      ...input,
      default: false,
      description:
        "Read each row of a queue table once, without leasing or deleting it. It is turned on automatically unless you set `delete_after_read`, `outbox_order` or `select_query`, except in mq-bridge syntax.",
    }),
    last: z
      .int()
      .positive()
      .nullish()
      .meta({
        ...input,
        description:
          "Start this many rows before the end of the table. Rows are sorted by `cursor_column`, or else by a numeric primary key. A cursor that keeps polling can deliver more, because it includes all rows with the same cursor value as the first.",
      }),
    cursor_column: text.meta({
      ...input,
      description:
        "Keep polling for rows with a greater value in this column. Its values must increase, like those of `id` or `updated_at`. To use several columns, separate them with commas. Without it, a table that is not a queue is read once.",
      examples: ["id"],
    }),
    cursor_nulls: z
      .enum(["skip", "auto", "reread", "fail"])
      .nullish()
      .meta({
        ...input,
        default: "auto",
        description:
          "What to do with rows whose `cursor_column` is NULL. `skip` omits them. `reread` delivers them in every run, and polls for new ones. `fail` stops with an error if there is one. `auto` means `reread` if the target upserts or the source stores no checkpoint, and otherwise `fail`. With `last`, such rows count as the oldest.",
      }),
    cursor_safety: z
      .enum(["none", "snapshot", "lag"])
      .nullish()
      .meta({
        ...input,
        default: "snapshot",
        description:
          "How a cursor avoids missing a row that is committed late, as when id 7 commits after id 8 was read. `snapshot` holds rows back until no open transaction can add a smaller value. `lag` holds them back for `cursor_lag_ms`. `none` does not wait, misses late rows, and accepts a column whose values do not increase, such as random UUIDs. If you omit the option, mqb uses `snapshot`, and a cursor on a time column also rereads its last 30 seconds. Where one of these is impossible, as on a replica or with `exactly_once`, it holds rows back for 30 seconds.",
      }),
    cursor_lag_ms: millis.meta({
      ...input,
      description:
        "How long `cursor_safety: lag` holds rows back. Make it longer than any transaction that writes to the table.",
      examples: [30_000],
    }),
    cursor_wait_ms: millis.meta({
      ...input,
      default: 10_000,
      description:
        "How long `cursor_safety: snapshot` waits for one open transaction before it logs a warning. A continuous route then keeps waiting. A run with `--drain` exits with an error if the transaction is known to have written to the table. Otherwise it delivers the rows without advancing its checkpoint, so the next run repeats them.",
    }),
    cursor_id: text.meta({
      ...input,
      description:
        "The name of the cursor's checkpoint. A route, and `mqb copy --resume`, choose one for you. In mq-bridge syntax, a cursor without it starts from the beginning every time.",
    }),
    restart_if_empty: flag.meta({ ...input, default: false, description: RESTART_IF_EMPTY }),
    checkpoint_store: text.meta({
      ...input,
      "x-mqb-store": true,
      description:
        "Where to store the cursor's checkpoint: the URL of a state store, a path that ends with `.json`, or the name of a table. By default, a route uses a file under `.mqb/`, and `mqb copy --resume` uses its target if that is a SQL or MongoDB database. Otherwise, and in mq-bridge syntax, the default is a table in the source's database.",
    }),
    polling_interval_ms: millis.meta({
      ...input,
      description:
        "How long to wait after a poll that found no rows. Default: 100, growing to 1,000 after ten seconds without rows.",
    }),
    max_polling_interval_ms: millis.meta({
      ...input,
      description: "Double the wait after each poll that finds no rows, up to this limit.",
    }),
    source_metadata: flag.meta({
      ...input,
      default: false,
      description:
        "Add metadata that says where each row came from. A cursor adds `mqb.src.sqlx_table` and `mqb.src.sqlx_cursor`. A source with `publication` adds `mqb.src.postgres_slot`, `mqb.src.postgres_lsn` and `mqb.src.postgres_ordinal`.",
    }),
    ...valueOptionSchemas,
    tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
    max_connections: z
      .number()
      .int()
      .positive()
      .max(10_000)
      .nullish()
      .meta({ default: 10, description: "The maximum size of the connection pool." }),
    min_connections: z
      .number()
      .int()
      .nonnegative()
      .nullish()
      .meta({ default: 0, description: "The number of idle connections to keep open." }),
    acquire_timeout_ms: millis.meta({
      default: 30_000,
      description: "How long to wait for a connection from the pool, for a new connection, or for a SQLite lock.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    idle_timeout_ms: millis.meta({
      default: 600_000,
      description: "Close a connection after it has been idle for this long.",
    }),
    max_lifetime_ms: millis.meta({
      default: 1_800_000,
      description: "Close a connection that is older than this, once it is no longer in use.",
    }),
    test_before_acquire: flag.meta({
      default: false,
      description: "Test that a pooled connection still works before each use.",
    }),
    shared: flag.meta({
      default: true,
      description: "Share one connection pool with all sources and targets that have the same settings.",
    }),
    select_query: text.meta({
      ...input,
      description:
        "Your own statement for fetching rows from a queue table, instead of the built-in one that leases them. It gets the batch size as `$1`, and must return the columns `id` and `payload`. PostgreSQL only.",
    }),
    publication: text.meta({
      ...input,
      description: "Read the changes of all tables in this PostgreSQL publication, as a `postgres-cdc` source does.",
    }),
    slot_name: text.meta({
      ...input,
      description:
        "The replication slot for `publication`. Each route needs its own, and by default gets one that is named after it. In mq-bridge syntax, and in `mqb copy` without `--resume`, the default is `mq_bridge_slot`.",
    }),
    create_publication: flag.meta({
      ...input,
      default: false,
      description: "Create `publication` if it does not exist, and add `table` to it.",
    }),
  })
  .overwrite((config) => ({
    ...config,
    auto_create_table:
      config.auto_create_table ?? (config.table ?? config.query ?? config.insert_query ?? config.lookup_query) == null,
  }))
  .meta({
    "x-mqb-examples": [
      { url: "postgres://app@localhost/shop", table: "orders", key: "id" },
      { url: "mysql://app@localhost/shop", table: "orders", key: "id" },
      { url: "sqlite://shop.db", table: "orders", key: "id" },
    ],
    "x-mqb-plaintext": {
      schemes: {
        postgres: "sslmode=require or stricter in the URL",
        postgresql: "sslmode=require or stricter in the URL",
        mysql: "ssl-mode=REQUIRED or stricter in the URL",
        mariadb: "ssl-mode=REQUIRED or stricter in the URL",
      },
    },
    "x-mqb-groups": {
      common:
        "url table tables query where select_columns cursor_column key on_conflict columns auto_create_table load_mode",
      connection:
        "max_connections min_connections acquire_timeout_ms response_timeout_ms idle_timeout_ms max_lifetime_ms test_before_acquire",
      "source with a cursor":
        "cursor_nulls cursor_safety cursor_lag_ms cursor_wait_ms cursor_id checkpoint_store restart_if_empty polling_interval_ms max_polling_interval_ms",
      "source as a queue": "delete_after_read outbox_order peek select_query",
      "source of changes (CDC)": "publication slot_name create_publication",
      "target of changes (CDC)": "schema apply_changes exactly_once",
      lookup: "lookup_query",
    },
    "x-mqb-option-hints": {
      columns: "a source selects columns with select_columns=A,B",

      extended_json: "copy from MongoDB itself, which gives a table plain values",
      "db database": "the database is the path of the URL, as in postgres://HOST/DATABASE",
      "upsert mode if_exists ignore":
        "rows are appended by default; for an upsert name the key, as in key=id; to keep existing rows write on_conflict=skip; to replace all rows write load_mode=replace",
      "server_timezone use_unicode allow_public_key_retrieval auto_reconnect rewrite_batched_statements parse_time pgbouncer connection_limit":
        "it is a setting of another driver; remove it",
      "order order_by sort":
        "sort in a query: query=select * from TABLE order by COLUMN; an outbox takes outbox_order=COLUMN",
    },
    "x-mqb-target": ["url", "table"],
    "x-mqb-source": {
      identifiedBy: ["url", "table"],
      variant: {
        when: "publication",
        identifiedBy: ["url"],
        mustDiffer: ["slot_name"],
        defaults: { slot_name: "mq_bridge_slot" },
      },
    },
  });

/** The configuration of `sqlx`, as written. */
export type SqlxOptions = z.input<typeof sqlxSchema>;
export type SqlxConfig = z.output<typeof sqlxSchema>;

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly sqlx: SqlxOptions;
    readonly sqlite: SqlxOptions;
    readonly postgres: SqlxOptions;
    readonly postgresql: SqlxOptions;
    readonly mysql: SqlxOptions;
    readonly mariadb: SqlxOptions;
  }
}

/** The columns of `key: "a, b"`. */
export function keyNames(key: string | null | undefined): string[] {
  return (key ?? "")
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}
