# Reads the rows of a table, then its changes in commit order. The position is kept in the checkpoint store.
routes:
  orders:
    input:
      mysql_cdc:
        url: "${MYSQL_URL}"
        tables: [example_orders]
        consume: capture_all
        cursor_id: orders
        checkpoint_store: out/position.json
    output:
      switch:
        metadata_key: mysql.operation
        cases:
          delete: { file: { path: out/deleted.jsonl, format: raw } }
        default: { file: { path: out/orders.jsonl, format: raw } }
