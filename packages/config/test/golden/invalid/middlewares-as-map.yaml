routes:
  orders:
    input:
      file: {path: a}
      middlewares:
        metrics: {}
        delay: {delay_ms: 5}
