routes:
  orders:
    input: {file: {path: a}}
    output:
      file: {path: b}
      middlewares:
        - retry: {max_attempts: 5}
          delay: {delay_ms: 10}
