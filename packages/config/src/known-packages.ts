/** The names that a package provides. */
interface ProvidedNames {
  readonly endpoints?: readonly string[];
  readonly middlewares?: readonly string[];
  readonly stores?: readonly string[];
  readonly schemes?: readonly string[];
}

const SQLX = ["sqlx", "sqlite", "postgres", "postgresql", "mysql", "mariadb"];
const SEARCH_ENGINES = ["meilisearch", "elasticsearch", "opensearch", "typesense", "qdrant"];
const withTls = (scheme: string) => [scheme, `${scheme}s`, `${scheme}+https`];

/**
 * The official packages and the names they provide, used only for install hints. Installed plugins declare their own
 * names. A name may appear in several packages.
 */
const PACKAGES: Readonly<Record<string, ProvidedNames>> = {
  "@mqb/standard": {
    endpoints: [
      "memory",
      "null",
      "static",
      "ref",
      "response",
      "fanout",
      "switch",
      "request",
      "reader",
      "sequence",
      "stream_buffer",
    ],
    middlewares: [
      "retry",
      "dlq",
      "delay",
      "timeout",
      "limiter",
      "buffer",
      "pack",
      "unpack",
      "id",
      "weak_join",
      "random_panic",
      "cookie_jar",
      "filter",
      "metrics",
    ],
    stores: ["memory", "file"],
    schemes: ["memory", "null", "static", "response", "fanout", "switch", "request"],
  },
  "@mqb/file": { endpoints: ["file"], schemes: ["file"] },
  "@mqb/dir-spool": { endpoints: ["dir_spool", "spool", "dirspool"], schemes: ["spool", "dir-spool", "dirspool"] },
  "@mqb/sled": { endpoints: ["sled"], schemes: ["sled"] },
  "@mqb/kafka": { endpoints: ["kafka"], schemes: ["kafka"] },
  "@mqb/nats": { endpoints: ["nats"], schemes: ["nats"] },
  "@mqb/amqp": { endpoints: ["amqp"], schemes: ["amqp", "amqps", "rabbitmq", "rabbitmqs"] },
  "@mqb/mqtt": { endpoints: ["mqtt"], schemes: ["mqtt", "mqtts", "mqtt+ws", "mqtt+wss"] },
  "@mqb/redis": {
    endpoints: ["redis_streams", "redis"],
    stores: ["redis", "rediss", "redis+sentinel", "rediss+sentinel"],
    schemes: [
      "redis",
      "rediss",
      "redis_streams",
      "redis+unix",
      "redis+sentinel",
      "rediss+sentinel",
      "valkey",
      "valkeys",
      "valkey+unix",
    ],
  },
  "@mqb/zeromq": { endpoints: ["zeromq"], schemes: ["zeromq", "zmq"] },
  "@mqb/aws": { endpoints: ["aws"], schemes: ["aws", "aws-sqs"] },
  "@mqb/ibmmq": { endpoints: ["ibmmq"], schemes: ["ibmmq", "ibm-mq"] },
  "@mqb/mongodb": {
    endpoints: ["mongodb"],
    middlewares: ["extended_json"],
    stores: ["mongodb", "mongodb+srv"],
    schemes: ["mongodb", "mongodb+srv"],
  },
  "@mqb/postgres": {
    endpoints: [...SQLX, "postgres_cdc", "postgres-cdc"],
    stores: ["postgres", "postgresql"],
    schemes: ["postgres", "postgresql", "postgres-cdc", "pgcdc"],
  },
  "@mqb/mysql": {
    endpoints: [...SQLX, "mysql_cdc", "mysql-cdc"],
    stores: ["mysql", "mariadb"],
    schemes: ["mysql", "mariadb", "mysql-cdc", "mariadb-cdc"],
  },
  "@mqb/sqlite": { endpoints: SQLX, stores: ["sqlite"], schemes: ["sqlite"] },
  "@mqb/clickhouse": { endpoints: ["clickhouse", "click_house"], schemes: ["clickhouse", "clickhouses"] },
  "@mqb/object-store": {
    endpoints: ["object_store", "objectstore", "s3"],
    stores: ["s3", "s3a", "gs", "gcs", "az", "azure", "abfs", "abfss"],
    schemes: ["local-store", "s3", "s3a", "gs", "gcs", "az", "azure", "abfs", "abfss"],
  },
  "@mqb/http": { endpoints: ["http"], schemes: ["http", "https"] },
  "@mqb/download": { endpoints: ["download"] },
  "@mqb/http-bulk": {
    endpoints: ["http_bulk", "http-bulk", ...SEARCH_ENGINES],
    schemes: ["http-bulk", ...SEARCH_ENGINES.flatMap(withTls)],
  },
  "@mqb/openai": {
    endpoints: ["openai_embeddings", "openai_chat"],
    schemes: ["openai-embeddings", "openai-chat", "openai"].flatMap(withTls),
  },
  "@mqb/websocket": { endpoints: ["websocket"], schemes: ["ws", "wss"] },
  "@mqb/grpc": { endpoints: ["grpc"], schemes: ["grpc", "grpcs"] },
  "@mqb/transform": { middlewares: ["transform", "edit", "flatten", "split", "parse"] },
  "@mqb/lookup": { middlewares: ["lookup"] },
  "@mqb/dedup": { middlewares: ["deduplication", "dedup", "dedupe"] },
  "@mqb/aggregate": { middlewares: ["aggregate"] },
  "@mqb/window": { middlewares: ["window"] },
  "@mqb/encryption": { middlewares: ["encryption"] },
  "@mqb/compression": { middlewares: ["compression"] },
  "@mqb/debezium": { middlewares: ["debezium"] },
  "@mqb/schema-registry": { middlewares: ["schema_registry"] },
  "@mqb/otel": { middlewares: ["otel"] },
};

/** What users call the schemes and middlewares. */
const COMMON_NAMES: Readonly<Record<string, string>> = {
  file: "csv tsv json jsonl ndjson parquet stdin stdout folder",
  postgres: "pg psql sql",
  "postgres-cdc": "cdc",
  mongodb: "mongo",
  amqp: "rabbit",
  nats: "jetstream",
  mqtt: "mosquitto",
  kafka: "redpanda",
  s3: "minio",
  http: "webhook rest api",
  deduplication: "distinct unique",
  edit: "rename remove drop mask",
  transform: "map mapping select jq",
  limiter: "throttle rate_limit",
};

/** The scheme or middleware that a common name refers to, such as `file` for `csv`. */
export function properName(name: string): string | undefined {
  return Object.keys(COMMON_NAMES).find((proper) => COMMON_NAMES[proper]!.split(" ").includes(name.toLowerCase()));
}

const TABLE = { endpoint: "endpoints", middleware: "middlewares", store: "stores", scheme: "schemes" } as const;

/** The package that provides a name, such as `@mqb/kafka`, or undefined. */
export function packageFor(what: keyof typeof TABLE, name: string): string | undefined {
  const providers = Object.entries(PACKAGES).filter(([, provider]) => provider[TABLE[what]]?.includes(name));
  return providers.length === 0 ? undefined : providers.map(([packageName]) => packageName).join(" or ");
}

/** All names of one kind that official packages provide, installed or not. */
export function knownNames(what: keyof typeof TABLE): string[] {
  return [...new Set(Object.values(PACKAGES).flatMap((provider) => provider[TABLE[what]] ?? []))].sort();
}
