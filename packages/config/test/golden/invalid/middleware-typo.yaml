routes:
  orders:
    input: {file: {path: a}}
    output:
      file: {path: b}
      middlewares:
        - rety: {max_attempts: 5}
