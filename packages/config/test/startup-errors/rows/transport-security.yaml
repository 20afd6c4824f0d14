- what: "nats consumer without stream"
  yaml: '{input: {nats: {url: "nats://localhost:4222", subject: a.b}}}'
  error: ["nats.stream"]
- what: "nats consumer without stream, no_jetstream: true"
  yaml: '{input: {nats: {url: "nats://localhost:4222", subject: a.b, no_jetstream: true}}}'
  error: ["nats.stream"]
- what: "password over plain amqp"
  yaml: '{output: {amqp: {url: "amqp://u:p@broker.example:5672", queue: q}}}'
  warning: ["amqp", "broker.example"]
  never: ["u:p@"]
- what: "password over plain mqtt"
  yaml: '{output: {mqtt: {url: "mqtt://broker.example:1883", topic: t, username: u, password: p}}}'
  warning: ["mqtt", "broker.example"]
- what: "token over plain nats"
  yaml: '{output: {nats: {url: "nats://broker.example:4222", subject: s.a, stream: s, token: t}}}'
  warning: ["nats", "broker.example"]
- what: "password over plain mongodb"
  yaml: '{output: {mongodb: {url: "mongodb://u:p@db.example", database: d, collection: c}}}'
  warning: ["mongodb", "db.example"]
- what: "password over plain redis_streams"
  yaml: '{output: {redis_streams: {url: "redis://:p@db.example:6379", stream: s}}}'
  warning: ["redis_streams", "db.example"]
- what: "password over sqlx without an enforcing TLS mode"
  yaml: '{output: {sqlx: {url: "postgres://u:p@db.example/d?sslmode=prefer", table: t}}}'
  warning: ["sqlx", "db.example", "sslmode=require"]
- what: "the same for MySQL"
  yaml: '{output: {sqlx: {url: "mysql://u:p@db.example/d?ssl-mode=PREFERRED", table: t}}}'
  warning: ["sqlx", "db.example", "ssl-mode=REQUIRED"]
- what: "password over plain http"
  yaml: '{output: {http: {url: "http://api.example/x", basic_auth: [u, p]}}}'
  warning: ["http", "api.example"]
- what: "password over plain http_bulk"
  yaml: '{output: {http_bulk: {url: "http://idx.example", headers: {Authorization: "Bearer t"}, upsert: {path: /docs}}}}'
  warning: ["http_bulk", "idx.example"]
- what: "password over plain clickhouse"
  yaml: '{output: {clickhouse: {url: "http://u:p@db.example:8123", table: t}}}'
  warning: ["clickhouse", "db.example"]
- what: "tls.accept_invalid_certs: true where it is honoured"
  yaml: '{output: {kafka: {topic: b, url: "localhost:9093", tls: {required: true, accept_invalid_certs: true}}}}'
  warning: ["kafka", "tls.accept_invalid_certs"]
- what: "tls.accept_invalid_certs: true on amqp"
  yaml: '{output: {amqp: {url: "amqps://localhost:5671", queue: q, tls: {required: true, accept_invalid_certs: true}}}}'
  warning: ["amqp", "tls.accept_invalid_certs", "ignored"]
- what: "tls.accept_invalid_certs: true on a grpc client"
  yaml: '{output: {grpc: {url: "https://h:443", tls: {required: true, accept_invalid_certs: true}}}}'
  error: ["grpc", "tls.accept_invalid_certs"]
- what: "ibmmq with TLS and no tls.cipher_spec"
  yaml: '{input: {ibmmq: {url: "h(1414)", queue_manager: Q, channel: C, queue: A, tls: {required: true}}}}'
  error: ["ibmmq.tls.cipher_spec"]
- what: "ibmmq.cipher_spec at the top level (legacy location)"
  yaml: '{input: {ibmmq: {url: "h(1414)", queue_manager: Q, channel: C, queue: A, cipher_spec: TLS_AES_256_GCM_SHA384}}}'
  error: ["ibmmq", "cipher_spec", "tls: { cipher_spec"]
- what: "tls.required with an http:// URL"
  yaml: '{output: {http: {url: "http://h/x", tls: {required: true}}}}'
  error: ["http", "tls.required"]
- what: "key_file without cert_file"
  yaml: '{output: {http_bulk: {url: "https://h", upsert: {path: /d}, tls: {key_file: k.pem}}}}'
  error: ["tls.key_file", "tls.cert_file"]
