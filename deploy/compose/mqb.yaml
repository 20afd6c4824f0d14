routes:
  orders:
    input:
      http: { url: "0.0.0.0:8080", path: /orders, method: POST }
    output:
      sqlx: { url: "${DATABASE_URL}", table: orders, auto_create_table: true }
      middlewares:
        - retry: { max_attempts: 5 }
        - dlq: { endpoint: { file: { path: /data/dead-letters.jsonl } } }
