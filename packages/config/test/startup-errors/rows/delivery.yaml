- what: "mongodb id_field template with a token that is not replay-stable"
  yaml: '{output: {mongodb: {url: "mongodb://localhost", database: d, collection: c, id_field: "${gen:uuid}"}}}'
  error: ["mongodb.id_field", "${gen:uuid}", "payload", "metadata"]
- what: "the same with the message id"
  yaml: '{output: {mongodb: {url: "mongodb://localhost", database: d, collection: c, id_field: "${message:id}"}}}'
  error: ["mongodb.id_field", "${message:id}"]
- what: "bulk_copy with a conflict clause"
  yaml: '{output: {sqlx: {url: "postgres://localhost/d", table: t, bulk_copy: true, insert_query: "INSERT INTO t (id) VALUES (${payload:id}) ON CONFLICT (id) DO NOTHING"}}}'
  error: ["bulk_copy", "insert_query", "ON CONFLICT"]
- what: "malformed token in insert_query"
  yaml: '{output: {sqlx: {url: "postgres://localhost/d", table: t, insert_query: "INSERT INTO t (id) VALUES (${payload:id)"}}}'
  error: ["insert_query", "${payload:id"]
- what: "explicit name_by: source_position over nats, even with source_metadata"
  yaml: '{input: {nats: {url: "nats://localhost", stream: s, subject: s.a, source_metadata: true}}, output: {object_store: {url: "s3://b/p", name_by: source_position}}}'
  error: ["name_by", "nats", "replayable position"]
- what: "the same over amqp"
  yaml: '{input: {amqp: {url: "amqp://localhost", queue: q, source_metadata: true}}, output: {object_store: {url: "s3://b/p", name_by: source_position}}}'
  error: ["name_by", "amqp", "replayable position"]
- what: "the same over http"
  yaml: '{input: {http: {url: "127.0.0.1:8080"}}, output: {object_store: {url: "s3://b/p", name_by: source_position}}}'
  error: ["name_by", "http", "replayable position"]
- what: "the same over memory"
  yaml: '{input: {memory: {topic: a}}, output: {object_store: {url: "s3://b/p", name_by: source_position}}}'
  error: ["name_by", "memory", "replayable position"]
- what: "the same for a file sink"
  yaml: '{input: {mqtt: {url: "mqtt://localhost", topic: t}}, output: {file: {path: parts, name_by: source_position}}}'
  error: ["name_by", "mqtt", "replayable position"]
- what: "file sink with name_by: source_position on an existing regular file (given: out.jsonl exists)"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092"}}, output: {file: {path: out.jsonl, name_by: source_position}}}'
  error: ["Failed to create part-file sink directory"]
  start: "plugins/file/test/parts.test.ts"
- what: "date_partition with source_position"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092"}}, output: {object_store: {url: "s3://b/p", name_by: source_position, date_partition: true}}}'
  note: ["date_partition", "name_by"]
- what: "concurrency above 1 into a write_time object store, input with a position"
  yaml: '{concurrency: 4, input: {kafka: {topic: a, url: "localhost:9092"}}, output: {object_store: {url: "s3://b/p", name_by: write_time}}}'
  warning: ["concurrency", "name_by: source_position"]
- what: "the same, input without a position"
  yaml: '{concurrency: 4, input: {mqtt: {url: "mqtt://localhost", topic: t}}, output: {object_store: {url: "s3://b/p"}}}'
  warning: ["concurrency: 1"]
- what: "name_by outside its values"
  yaml: '{output: {object_store: {url: "s3://b/p", name_by: offset}}}'
  error: ["name_by", "auto", "write_time", "source_position"]
