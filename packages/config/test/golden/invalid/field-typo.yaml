routes:
  orders:
    input:
      file:
        pth: in.jsonl
