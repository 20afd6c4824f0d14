routes:
  orders:
    output: {file: {path: out.jsonl}}
