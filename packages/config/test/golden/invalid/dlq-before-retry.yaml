routes:
  orders:
    input: {file: {path: a}}
    output:
      file: {path: b}
      middlewares:
        - dlq: {endpoint: {file: {path: failed.jsonl}}}
        - retry: {}
