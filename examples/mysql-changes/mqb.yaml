# First the rows of a table, then what changes in it, in the order of the commits. The server keeps no position: the store does.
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
