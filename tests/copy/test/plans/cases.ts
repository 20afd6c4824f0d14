/** The endpoints that are both a source and a target. HOST differs between the two sides. */
const BOTH_SIDES = {
  stdio: "-",
  jsonl: "HOST/orders.jsonl",
  json: "HOST/orders.json",
  csv: "HOST/orders.csv",
  parquet: "HOST/orders.parquet",
  envelopes: "file:HOST/dump.jsonl",
  folder: "HOST/?extension=csv",
  s3_csv: "s3://HOST/orders.csv",
  s3_json: "s3://HOST/orders.json",
  s3_folder: "s3://HOST/orders/",
  spool: "spool:///HOST",
  sled: "sled:///HOST",
  sqlite: "sqlite://HOST.db?table=orders",
  sqlite_db: "sqlite://HOST.db",
  pg: "postgres://u@HOST/shop?table=orders",
  pg_db: "postgres://u@HOST/shop",
  mysql: "mysql://u@HOST/shop?table=orders",
  clickhouse: "clickhouse://HOST:8123?table=orders",
  mongo: "mongodb://HOST/shop?collection=orders",
  kafka: "kafka://HOST:9092/orders",
  nats: "nats://HOST?stream=orders",
  nats_core: "nats://HOST/orders.new?no_jetstream=true",
  amqp: "amqp://HOST?queue=orders",
  exchange: "amqp://HOST?exchange=events",
  mqtt: "mqtt://HOST/sensors/a",
  mqtt_all: "mqtt://HOST",
  redis: "redis://HOST?stream=orders",
  redis_list: "redis://HOST?list=orders",
  sqs: "https://sqs.eu-west-1.amazonaws.com/123456789012/HOST",
  ibmmq: "ibmmq://HOST:1414?queue_manager=QM1&channel=APP&queue=orders",
  http: "https://HOST/orders",
  ws: "ws://HOST:9000/feed",
  grpc: "grpc://HOST:9000/orders",
  zeromq: "zeromq://HOST:5555",
};

function onHost(host: string): Record<string, string> {
  return Object.fromEntries(Object.entries(BOTH_SIDES).map(([name, uri]) => [name, uri.replace("HOST", host)]));
}

export const SOURCES: Readonly<Record<string, string>> = {
  ...onHost("a"),
  folder: "a/",
  json_split: "a/orders.json|split?path=items",
  csv_edit: "a/orders.csv|edit?remove=note",
  http_csv: "https://a/orders.csv",
  webhook: "http://0.0.0.0:8080/hook",
  pg_query: "postgres://u@a/shop?query=SELECT 1",
  pg_cursor: "postgres://u@a/shop?table=orders&cursor_column=id",
  pg_queue: "postgres://u@a/shop?table=orders&delete_after_read=true",
  pg_cdc: "postgres-cdc://u@a/shop?tables=orders",
  pg_cdc_stored: "postgres-cdc://u@a/shop?tables=orders&checkpoint_store=position.json",
  mysql_cdc: "mysql-cdc://u@a/shop?tables=*",
  mongo_queue: "mongodb://a/shop?collection=orders&consume=delete",
  kafka_group: "kafka://a:9092/orders?group_id=g",
};

export const TARGETS: Readonly<Record<string, string>> = {
  ...onHost("b"),
  elastic: "elasticsearch://b:9200/orders",
  typesense: "typesense://b:8108/orders",
  null: "null:",
  response: "response:",
  csv_columns: "b/orders.csv?csv.columns=id",
  per_table: "b/${metadata:mqb.change.table}.csv",
  jsonl_edit: "b/orders.jsonl|edit?set.source=shop",
  pg_same: "postgres://u@a/shop",
  clickhouse_db: "clickhouse://b:8123",
  mongo_db: "mongodb://b/shop",
  kafka_all: "kafka://b:9092",
  fanout_tables: "fanout:?to=sqlite://b.db%3Ftable=orders&to=postgres://u@b/shop%3Ftable=orders",
  fanout_mixed: "fanout:?to=sqlite://b.db%3Ftable=orders&to=b/orders.jsonl",
};

export const MODES = {
  plain: {},
  drain: { drain: true },
  follow: { drain: false },
  peek: { peek: true },
  last: { last: 5 },
  limit: { limit: 5 },
  resume: { resume: true },
  overwrite: { if_exists: "overwrite" },
  filter: { filter: "price > 5" },
  fields: { fields: "id,price" },
  route_defaults: { route_defaults: true },
} as const;

export interface Case {
  readonly source: string;
  readonly target: string;
  readonly mode: keyof typeof MODES;
}

/** One file, one table and one broker. */
const TYPICAL_PEERS = ["jsonl", "sqlite", "kafka"];

/** Every pair without flags. Each endpoint also runs in every mode, with itself and with the typical peers. */
export function* cases(): Iterable<Case> {
  for (const source of Object.keys(SOURCES)) {
    for (const target of Object.keys(TARGETS)) {
      const hasAllModes = source === target || TYPICAL_PEERS.includes(source) || TYPICAL_PEERS.includes(target);
      const modes = hasAllModes ? Object.keys(MODES) : ["plain"];
      for (const mode of modes) yield { source, target, mode: mode as Case["mode"] };
    }
  }
}

/** A quarter of the cases: each endpoint in every mode with one peer, and without flags with the peers that differ most. */
export function isEssential({ source, target, mode }: Case): boolean {
  if (mode !== "plain") return target === "jsonl" || source === "sqlite";

  const peers = [...TYPICAL_PEERS, "envelopes"];
  return source === target || peers.includes(source) || peers.includes(target);
}
