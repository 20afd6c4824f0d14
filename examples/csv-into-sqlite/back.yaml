# Rows come in the order of the key; under its name the position is kept, so that a next run brings only what is new.
routes:
  export:
    exit_on_empty: true
    input:
      sqlx: { url: "sqlite://out/orders.db", table: orders, cursor_column: id, cursor_id: export }
    output:
      file: { path: out/orders.jsonl, format: raw }
