routes:
  orders:
    input: in.jsonl
