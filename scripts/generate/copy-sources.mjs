/**
 * The rows of docs/reference/copy-sources.md: a name, a source URI and optional flags of `mqb copy`. Every endpoint that can be
 * read needs one, and so does every form that behaves differently.
 * @type {readonly (readonly [name: string, uri: string, flags?: { resume: boolean }])[]}
 */
export const COPY_SOURCES = [
  // Files
  ["File, folder or pattern", "orders.csv"],
  ["File, as in mq-bridge", "file:orders.jsonl"],
  ["Standard input", "-"],
  ["Object storage", "s3://bucket/orders/"],
  ["Directory spool", "spool:orders"],
  ["Embedded log", "sled:data?tree=orders"],
  ["Embedded queue", "sled:data?tree=orders&delete_after_read=true"],
  // Databases
  ["SQL table", "postgres://host/db?table=orders"],
  ["SQL table with a cursor", "postgres://host/db?table=orders&cursor_column=id"],
  ["SQL table with a cursor", "postgres://host/db?table=orders&cursor_column=id", { resume: true }],
  ["SQL queue", "postgres://host/db?table=jobs&delete_after_read=true"],
  ["SQL outbox", "postgres://host/db?table=outbox&outbox_order=id"],
  ["PostgreSQL changes", "postgres-cdc://app@host/db?tables=orders&slot_name=orders&checkpoint_store=orders.json"],
  ["PostgreSQL snapshot", "postgres-cdc://app@host/db?tables=orders&consume=snapshot"],
  ["MySQL changes", "mysql-cdc://app@host/db?tables=orders&cursor_id=orders&checkpoint_store=orders.json"],
  ["MongoDB collection", "mongodb://host/shop?collection=orders"],
  ["MongoDB collection", "mongodb://host/shop?collection=orders", { resume: true }],
  ["MongoDB queue", "mongodb://host/shop?collection=jobs&consume=delete"],
  ["ClickHouse table", "clickhouse://host:8123/default?table=orders"],
  ["ClickHouse table with a cursor", "clickhouse://host:8123/default?table=orders&cursor_column=id"],
  // Kafka and MQTT
  ["Kafka topic", "kafka://host:9092/orders"],
  ["Kafka consumer group", "kafka://host:9092/orders?group_id=billing"],
  ["MQTT topics", "mqtt://host/sensors/#"],
  ["MQTT persistent session", "mqtt://host/sensors/#?client_id=archive"],
  ["MQTT shared subscription", "mqtt://host/%24share/workers/jobs"],
  // Queues
  ["RabbitMQ queue", "amqp://host?queue=orders"],
  ["RabbitMQ exchange", "amqp://host?exchange=events"],
  ["SQS queue", "sqs://orders"],
  ["IBM MQ queue", "ibmmq://host:1414/ORDERS?queue_manager=QM1&channel=APP"],
  ["IBM MQ topic", "ibmmq://host:1414?topic=prices&queue_manager=QM1&channel=APP"],
  // Redis and NATS
  ["Redis stream", "redis://host?stream=orders"],
  ["Redis stream, with a group", "redis://host?stream=orders&group=export"],
  ["Redis stream, as a queue", "redis://host?stream=orders&group=export&delete_acked=true"],
  ["Redis stream, resumed", "redis://host?stream=orders", { resume: true }],
  ["Redis list", "redis://host?list=jobs"],
  ["Redis list, as a queue", "redis://host?list=jobs&delete_acked=true"],
  ["Redis channel", "redis://host?channel=news"],
  ["JetStream stream", "nats://host?stream=orders"],
  ["JetStream subject", "nats://host/orders.new"],
  ["JetStream, with a durable consumer", "nats://host?stream=orders&durable=export"],
  ["JetStream, resumed", "nats://host?stream=orders", { resume: true }],
  ["Core NATS subject", "nats://host/orders.new?no_jetstream=true"],
  // HTTP
  ["HTTP listener", "http://0.0.0.0:8080/orders"],
  ["Download or REST API", "https://example.org/items.csv"],
  ["Polled API", "https://example.org/price?polling_interval_ms=60000"],
  ["Bulk API", "http-bulk:?url=https://host&read={path: '/events?after={cursor}'}"],
  ["Meilisearch index", "meilisearch://host:7700/books"],
  ["Qdrant collection", "qdrant://host:6333/books"],
  // Sockets
  ["WebSocket server", "ws://host:8080/feed"],
  ["WebSocket listener", "ws://0.0.0.0:8080/feed"],
  ["gRPC Bridge service", "grpc://host:50051/orders"],
  ["ZeroMQ subscription", "zmq://host:5555?socket_type=sub"],
  ["ZeroMQ pipeline", "zmq://host:5555?socket_type=pull"],
];
