# Rows are read in key order. The position is stored under cursor_id, so the next run exports only new rows.
routes:
  export:
    exit_on_empty: true
    input:
      sqlx: { url: "sqlite://out/orders.db", table: orders, cursor_column: id, cursor_id: export }
    output:
      file: { path: out/orders.jsonl, format: raw }
