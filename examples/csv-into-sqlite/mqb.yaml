# A CSV file goes into a table, and the table into JSON lines. On its way each text becomes a value of its type, and an empty one
# that the schema names becomes NULL; the note, which it does not name, stays an empty text. What has no such value is kept aside
# with the reason. A key makes it an upsert: the second run, or an order that comes again, changes rows only.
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
        - dlq: { endpoint: { file: { path: out/refused.jsonl, format: json } } }
