routes:
  orders:
    input: {file: {path: a}}
    output:
      memory: {topic: b}
      middlewares:
        - dlq: {endpoint: {memory: {topic: b}}}
