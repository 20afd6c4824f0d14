routes:
  orders:
    input:
      file:
    path: in.jsonl
