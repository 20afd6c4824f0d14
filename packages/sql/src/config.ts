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
          "The database. The scheme picks the driver: postgres, mysql, mariadb, sqlite, or that of another installed plugin.",
        examples: ["postgres://app@db.example/shop", "sqlite:///var/lib/mqb/orders.db"],
      }),
    username: text.meta({ description: "The user name. Overrides the one in the URL." }),
    password: z.string().nullish().meta({ secret: true, description: "Overrides the password in the URL." }),
    table: text.meta({
      "x-mqb-template": "required",
      description:
        'The table, as `table` or `schema.table`; put `"quotes"` around a part that contains a dot. In an output it may contain `${metadata:…}` and `${payload:…}`, and without it each change event is applied to the table that it came from. With `publication` it is the table that `create_publication` publishes, and does not filter.',
      examples: ["orders"],
    }),
    schema: text.meta({
      ...output,
      description:
        "PostgreSQL, without `table`: the schema for the tables of a mirror or of a copy of several tables. Default: the schema of each source table, or the name of its MySQL database. In a URI with `table`, or of a source, it qualifies the table names.",
      examples: ["public"],
    }),
    insert_query: text.meta({
      ...output,
      "x-mqb-template": true,
      description:
        "The statement for each message. Default: `INSERT INTO <table> (payload) VALUES (?)`. `${payload:field}` and `${metadata:key}` are bound as values, never spliced into the text.",
      examples: ["INSERT INTO orders (id, total) VALUES (${payload:id}, ${payload:total}) ON CONFLICT (id) DO NOTHING"],
    }),
    columns: z
      .enum(["auto", "detect"])
      .nullish()
      .meta({
        ...output,
        description:
          "`auto`: write each top-level field of the JSON payload into the column of the same name. `detect`, the default in a URI: the same, but a field without a column fails its message, and a value that the database would reinterpret, such as `007` for an integer, is rejected. A table with a `payload` column receives whole messages, unless they have that field.",
      }),
    fill_columns: flag.meta({
      ...output,
      description:
        "With `columns: detect`: messages whose fields all have columns are written as rows, even if the table also has a nullable `payload` column. On in a copy.",
    }),
    add_columns: z
      .union([z.boolean(), z.literal("auto")])
      .nullish()
      .meta({
        ...output,
        description:
          "With `columns`: before the first row, add the columns that the input describes and an existing table lacks. `auto`, the default with `mqb copy --overwrite`: only if the input has every column of the table.",
      }),
    key: text.meta({
      ...output,
      ...commaSeparated,
      description: "With `columns: auto`: the key columns, separated by commas. Makes the insert an upsert.",
      examples: ["id"],
    }),
    on_conflict: z
      .enum(["fail", "skip", "update"])
      .nullish()
      .meta({
        ...output,
        description:
          "With `columns`, for a row whose key exists. `skip`: keep the stored row and count a duplicate; the key is `key`, or else any unique index. `update`: upsert by `key`, or else by the primary key. `fail`: reject the row. Default: `update` with `key` or a cursor input, and otherwise `fail`.",
      }),
    apply_changes: flag.meta({
      ...output,
      description:
        "With `columns` or without `table`: `true` applies change events from any input, by `key` or else by the primary key; `false` writes them as ordinary rows. A short route or a copy sets `true` for a CDC input. Default: the events of a CDC input are applied with `key`, with `on_conflict: update`, without `table` or in a mirror, and otherwise inserted; any other event fails.",
    }),
    exactly_once: flag.meta({
      ...output,
      description:
        "Store the input's position in the table `mqb_positions`, in the transaction that writes the rows, and skip redelivered messages. It needs no key. The input must be Kafka, JetStream, a SQL cursor or a change stream.",
    }),
    json_strings: z
      .enum(["parse", "keep"])
      .nullish()
      .meta({
        ...output,
        description:
          "With `columns: auto`: whether a string for a JSON column is JSON text (`parse`, as MySQL and SQLite inputs emit it) or a JSON string (`keep`, as PostgreSQL inputs do). Detected for inputs that describe their types. Otherwise it is JSON text, except for PostgreSQL with `value_format: standard`.",
      }),
    invalid_dates: z
      .enum(["reject", "set_null", "clamp"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "Converts a date or timestamp such as `0000-00-00`, `2024-00-10` or `2024-02-30`, and for MySQL also `infinity` and dates before year 1 or after 9999. `set_null`: write NULL. `clamp`: write the nearest date that the column stores. `reject`: fail the message if the database cannot store it.",
      }),
    invalid_times: z
      .enum(["reject", "set_null", "clamp"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "Converts a time that is negative or later than `24:00:00`, as MySQL's TIME allows. `set_null`: write NULL. `clamp`: write `00:00:00` or `24:00:00`. `reject`: fail the message if the database cannot store it.",
      }),
    nul_characters: z
      .enum(["reject", "remove", "replace"])
      .nullish()
      .meta({
        ...output,
        default: "reject",
        description:
          "Converts the NUL characters in text, JSON and arrays, which PostgreSQL cannot store. `remove`: omit them. `replace`: write U+FFFD instead. `reject`: fail the message if the database cannot store it.",
      }),
    extra_column: text.meta({
      ...output,
      description: "With `columns: auto`: the column that takes the fields without a column, as one JSON object.",
    }),
    auto_create_table: flag.meta({
      ...output,
      description:
        "Create a missing table. With `columns` it gets the input's column types, or types inferred from the first rows; otherwise it is a queue table (id, payload, locked_until, created_at). Default: on in a URI and without `table`.",
    }),
    bulk_copy: flag.meta({
      ...output,
      default: false,
      description:
        "Write with COPY. PostgreSQL only. Unless it is set to `false`, COPY is also used for a table that the route creates or loads, and for the rows of another PostgreSQL table with the same column types.",
    }),
    advance_sequences: flag.meta({
      ...output,
      default: false,
      description:
        "When the output closes, move the sequence of each unique serial or identity column forward to the greatest stored value. PostgreSQL only. On in a copy from a file, a table, a collection or a download.",
    }),
    load_mode: z
      .enum(["replace"])
      .nullish()
      .meta({
        ...output,
        description:
          "`replace`: the rows of a drain replace those of the table in one step. A failed or interrupted load leaves the table unchanged. In a mirror, `replace` allows the first copy to remove rows that the target already has. Default: each batch is committed on its own.",
      }),
    lookup_query: text.meta({
      ...output,
      "x-mqb-template": true,
      description:
        "Reply to each message with the first row of this query, as a JSON object. Tokens as in insert_query.",
      examples: ["SELECT name FROM customers WHERE id = ${payload:customer_id}"],
    }),
    tables: text.meta({
      ...input,
      ...commaSeparated,
      description:
        "Read these tables once, as insert events. Names are separated by commas; `*` matches any characters, and a leading `!` excludes. In a PostgreSQL or MySQL URI, it selects a snapshot of the CDC endpoint.",
      examples: ["*,!logs"],
    }),
    where: text.meta({
      ...input,
      description: "With `table`: a SQL condition that selects the rows to read.",
      examples: ["status = 'paid' and total > 10"],
    }),
    select_columns: text.meta({
      ...input,
      ...commaSeparated,
      description: "With a `table` that is read once: the columns to read, separated by commas. Default: all.",
      examples: ["id,total"],
    }),
    query: text.meta({
      ...input,
      description: "Run this SELECT once, and emit each row as a JSON object.",
      examples: ["SELECT country, count(*) AS orders FROM orders GROUP BY country"],
    }),
    delete_after_read: flag.meta({
      ...input,
      default: false,
      description:
        "Queue mode: delete a row when its message is acked. Otherwise it is redelivered when its 60 s lease expires.",
    }),
    outbox_order: text.meta({
      ...input,
      description:
        "Relay the table as a transactional outbox: deliver its committed rows in the order of this column, and delete each one when it is acked. The column `payload` is the payload, and the others are metadata. One process relays at a time.",
      examples: ["id"],
    }),
    peek: flag.meta({
      ...input,
      default: false,
      description:
        "Queue mode: read each row once, without leasing or deleting it. `mqb copy` sets it unless `delete_after_read` or `outbox_order` is set.",
    }),
    last: z
      .int()
      .positive()
      .nullish()
      .meta({
        ...input,
        description:
          "Start at this many rows before the end, in the order of `cursor_column` or else of a numeric primary key. A cursor that keeps polling also includes the rows that share the value of the first one.",
      }),
    cursor_column: text.meta({
      ...input,
      description:
        "Read the table in the order of this column, whose values must increase, and keep polling for new rows. Separate the columns of a composite key with commas. Without it, a table that is not a queue is read once.",
      examples: ["id"],
    }),
    cursor_nulls: z
      .enum(["skip", "auto", "reread", "fail"])
      .nullish()
      .meta({
        ...input,
        default: "skip",
        description:
          "The rows whose `cursor_column` is NULL. `skip`: omit them. `reread`: deliver them in every run, and poll for new ones. `fail`: stop if one exists. `auto`, the default of `mqb copy` and of `drain_end: backlog`: `reread` if the output upserts or no position is stored, and otherwise `fail`.",
      }),
    cursor_safety: z
      .enum(["none", "snapshot", "lag"])
      .nullish()
      .meta({
        ...input,
        default: "snapshot",
        description:
          "Cursor mode: how to handle a row that is committed after a greater value was read. `snapshot`: deliver rows once no open transaction can add a smaller value. If the server cannot ensure that, as on a replica, the default logs a warning and an explicit `snapshot` is rejected. `lag`: deliver rows after `cursor_lag_ms`. `none`: skip the late row. Unless this is set, a time column also reads its last 30 seconds again if the output upserts, and logs a warning if it does not.",
      }),
    cursor_lag_ms: millis.meta({
      ...input,
      description: "With `cursor_safety: lag`: longer than any transaction that writes to the table, in milliseconds.",
      examples: [30_000],
    }),
    cursor_wait_ms: millis.meta({
      ...input,
      default: 10_000,
      description:
        "With `cursor_safety: snapshot`: how long a drain waits for one open transaction, in milliseconds. It then ends without storing a new position. Other routes log a warning and keep waiting.",
    }),
    cursor_id: text.meta({
      ...input,
      description: "The name of the stored position. Without it every start reads from the beginning.",
    }),
    restart_if_empty: flag.meta({ ...input, default: false, description: RESTART_IF_EMPTY }),
    checkpoint_store: text.meta({
      ...input,
      "x-mqb-store": true,
      description:
        "The URL of a state store, a path that ends with `.json`, or the name of a table, that stores the position. Default: a table in the same database. `mqb copy --resume` uses its target if that is a SQL or MongoDB database.",
    }),
    polling_interval_ms: millis.meta({
      ...input,
      description:
        "The delay after a poll without rows, in milliseconds. Default: 100, growing to 1,000 after ten seconds without rows.",
    }),
    max_polling_interval_ms: millis.meta({
      ...input,
      description: "Double the delay after each poll without rows, up to this value.",
    }),
    source_metadata: flag.meta({
      ...input,
      default: false,
      description:
        "Cursor mode: add the metadata `mqb.src.sqlx_table` and `mqb.src.sqlx_cursor`. With `publication`: `mqb.src.postgres_slot`, `_lsn`, `_ordinal`.",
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
      description: "The timeout for acquiring or opening a pooled connection, or for a SQLite lock.",
    }),
    response_timeout_ms: responseTimeoutSchema,
    idle_timeout_ms: millis.meta({
      default: 600_000,
      description: "Close a connection after it has been idle for this long.",
    }),
    max_lifetime_ms: millis.meta({
      default: 1_800_000,
      description: "Close a connection of this age when it returns to the pool.",
    }),
    test_before_acquire: flag.meta({ default: false, description: "Test a connection before using it." }),
    shared: flag.meta({ default: true, description: "Share one pool with all endpoints that have the same settings." }),
    select_query: text.meta({
      ...input,
      description:
        "PostgreSQL, queue mode: the statement that fetches rows, instead of the built-in claim. It takes the batch size as `$1` and returns the columns `id` and `payload`.",
    }),
    publication: text.meta({
      ...input,
      description: "PostgreSQL: read the changes of all tables in this publication, as `postgres_cdc` does.",
    }),
    slot_name: text.meta({
      ...input,
      description: "With `publication`: the replication slot, one per route. Default: `mq_bridge_slot`.",
    }),
    create_publication: flag.meta({
      ...input,
      default: false,
      description: "With `publication`: create it if it is missing, and add `table` to it.",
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
