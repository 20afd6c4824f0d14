routes:
  orders:
    input:
      file: {path: a}
      middlewares:
        - filter: {expression: "a > 1", on_error: ignore}
