# Loads a CSV file into a table. The schema converts strings to their types and empty cells to NULL; `note`, which it does not
# list, stays a string. Invalid rows are dead-lettered with the reason. The key makes each write an upsert, so repeating the
# load creates no duplicates.
routes:
  load:
    exit_on_empty: true
    input:
      file: { path: orders.csv, format: csv }
      middlewares:
        - filter: 'customer != "test account"'
    output:
      sqlx: { url: "sqlite://out/orders.db", table: orders, columns: auto, key: id }
      middlewares:
        - transform:
            coerce_empty_as_null: true
            schema:
              type: object
              required: [id, amount]
              properties:
                id: { type: integer }
                amount: { type: number }
                paid: { type: boolean }
                coupon: { type: [string, "null"] }
        - dlq: { endpoint: { file: { path: out/rejected.jsonl, format: json } } }
