routes:
  orders:
    input:
      file:
        path: a
        middlewares:
          - metrics: {}
