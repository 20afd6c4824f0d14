# The sample routes of `npm run demo:ui`. They need no server.
routes:
  orders:
    description: Validates generated orders. An order for an unknown store becomes a dead letter.
    batch_size: 16
    input:
      static:
        body: '{"id":90071992547${gen:random(50001,99999)},"store":${gen:random(1,13)},"quantity":${gen:random(0,60)},"created_at":"${gen:now}"}'
        metadata: { content-type: application/json }
      middlewares:
        - filter: quantity > 0
        - limiter: { messages_per_second: 120 }
    output:
      file: { path: orders.jsonl, format: raw }
      middlewares:
        - retry: { max_attempts: 3 }
        - transform:
            { schema: { type: object, properties: { store: { enum: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12] } } } }
        - dlq: { endpoint: { file: { path: rejected-orders.jsonl } } }

  sensors:
    description: Produces readings for the archive route.
    batch_size: 128
    input:
      static: '{"sensor":"s-${gen:random(1,40)}","celsius":${gen:random(15,30)},"sequence":${gen:counter}}'
      middlewares:
        - limiter: { messages_per_second: 900 }
    output:
      memory: { topic: readings, capacity: 100 }

  archive:
    description: Is slower than its producer, so its lag grows until the queue is full.
    input:
      memory: { topic: readings, capacity: 100 }
    output:
      "null":
      middlewares:
        - limiter: { messages_per_second: 800 }

  webhooks:
    description: Fails until a server listens on port 9099.
    batch_size: 1
    startup_timeout_ms: 500
    input:
      file: { path: orders.jsonl, format: raw, mode: group_subscribe, group_id: webhooks }
    output:
      http: { url: "http://127.0.0.1:9099/orders" }

  invoices:
    description: Needs attention until you create demo-data/console/invoices.jsonl.
    from: invoices.jsonl
    to: booked-invoices.jsonl
