routes:
  orders:
    input: {file: {path: a}}
    output:
      file: {path: b}
      middlewares:
        - dlq: {}
