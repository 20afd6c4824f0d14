routes:
  orders:
    input:
      file: {path: a}
      middlewares:
        - retry: {max_attempts: 5}
