- what: "http_bulk output with neither upsert nor query"
  yaml: '{output: {http_bulk: {url: "https://h"}}}'
  error: ["http_bulk.upsert", "http_bulk.query"]
- what: "http_bulk output mixing query with upsert"
  yaml: '{output: {http_bulk: {url: "https://h", upsert: {path: /d}, query: {path: /q, request: "{}"}}}}'
  error: ["query", "upsert"]
- what: "http_bulk output mixing query with delete or operation"
  yaml: '{output: {http_bulk: {url: "https://h", operation: "${metadata:op}", query: {path: /q, request: "{}"}}}}'
  error: ["query", "operation"]
- what: "http_bulk input without read"
  yaml: '{input: {http_bulk: {url: "https://h"}}}'
  error: ["http_bulk.read"]
- what: "http_bulk read whose {cursor} is used nowhere and that does not stream"
  yaml: '{input: {http_bulk: {url: "https://h", read: {path: /d, cursor: {response: /next}}}}}'
  error: ["read", "{cursor}"]
- what: "http_bulk URL with a query"
  yaml: '{output: {http_bulk: {url: "https://h/x?y=1", upsert: {path: /d}}}}'
  error: ["http_bulk.url"]
- what: "http_bulk with a certificate but no key"
  yaml: '{output: {http_bulk: {url: "https://h", upsert: {path: /d}, tls: {cert_file: c.pem}}}}'
  error: ["tls.key_file"]
- what: "http_bulk with tls.required and an http:// URL"
  yaml: '{output: {http_bulk: {url: "http://localhost", upsert: {path: /d}, tls: {required: true}}}}'
  error: ["url", "tls.required"]
- what: "http_bulk with an invalid header"
  yaml: '{output: {http_bulk: {url: "https://h", headers: {"bad name": x}, upsert: {path: /d}}}}'
  error: ["headers", "bad name"]
- what: "two http inputs with one path and method"
  whole: document
  yaml: '{routes: {first: {input: {http: {url: "127.0.0.1:8080", path: /x, method: POST}}}, r: {input: {http: {url: "127.0.0.1:8080", path: /x, method: POST}}}}}'
  error: ["127.0.0.1:8080", "/x", "POST", '"first"', "r.input"]
- what: "aws source without queue_url"
  yaml: "{input: {aws: {region: eu-west-1}}}"
  error: ["aws.queue_url"]
- what: "zeromq with a socket type of the other side"
  yaml: '{input: {zeromq: {url: "tcp://127.0.0.1:5555", socket_type: push}}}'
  error: ["zeromq.socket_type", "pull", "sub", "rep"]
- what: "sqlx columns: auto with insert_query"
  yaml: '{output: {sqlx: {url: "postgres://localhost/d", table: t, columns: auto, insert_query: "INSERT INTO t (a) VALUES (${payload:a})"}}}'
  error: ["columns", "insert_query"]
- what: "mongodb cursor_id with consume: snapshot"
  yaml: '{input: {mongodb: {url: "mongodb://localhost", database: d, collection: c, consume: snapshot, cursor_id: x}}}'
  error: ["cursor_id", "consume"]
- what: "mongodb capture mode on a standalone server (given: no replica set)"
  yaml: '{input: {mongodb: {url: "mongodb://localhost", database: d, collection: c, consume: capture_new}}}'
  error: ["consume", "replica set"]
  start: plugins/mongodb/test/endpoint.integration.test.ts
- what: "postgres_cdc with create_slot: false and no such slot"
  yaml: '{input: {postgres_cdc: {url: "postgres://u@localhost/s", publication: p, slot_name: gone, create_slot: false}}}'
  error: ["slot_name", "create_slot"]
  start: plugins/postgres/test/cdc/starting.integration.test.ts
- what: "object_store checkpoint inside its own source prefix"
  yaml: '{input: {object_store: {url: "s3://b/p", cursor_id: c, checkpoint_store: "s3://b/p/state.json"}}}'
  error: ["checkpoint_store", "url"]
- what: "required_delivery stronger than what the route gives"
  yaml: "{required_delivery: effectively_once}"
  error: ["effectively_once", "at_most_once"]
