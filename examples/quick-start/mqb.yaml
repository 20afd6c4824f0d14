routes:
  orders:
    exit_on_empty: true # omit it to follow the file
    input:
      file: { path: examples/quick-start/orders.csv, format: csv }
      middlewares:
        - filter: "customer != 'test'"
    output:
      file: { path: typed.jsonl, format: raw }
      middlewares: # the first entry is the closest to the endpoint
        - retry: { max_attempts: 5 }
        - transform: { schema: { type: object, properties: { id: { type: integer }, total: { type: number } } } }
        - dlq: { endpoint: { file: { path: rejected.jsonl, format: json } } }
