routes:
  orders:
    input: {file: {path: a, format: ndjson}}
