# Adds the customer's running totals to each order. The totals are stored in a file and survive a restart.
routes:
  orders:
    exit_on_empty: true
    input:
      file: { path: "${DAY}.jsonl", format: raw }
      middlewares:
        - aggregate:
            store: "file:out/totals.json"
            key: "${payload:customer}"
            into: so_far
            fields: { orders: count, spent: sum(amount), largest: max(amount) }
            on_error: skip
    output:
      file: { path: "out/${DAY}.jsonl", format: raw }
