routes:
  orders:
    input: {file: {path: ./data/orders.jsonl}}
    output: {file: {path: data/orders.jsonl}}
