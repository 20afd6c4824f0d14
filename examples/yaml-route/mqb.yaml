# Two routes connected by an in-memory topic. Each exits when its input is drained.
routes:
  collect:
    exit_on_empty: true
    input:
      file: { path: readings.jsonl, format: raw }
    output:
      memory: { topic: readings }

  store:
    exit_on_empty: true
    input:
      memory: { topic: readings, enable_nack: true }
    output:
      file: { path: out/readings.jsonl, format: raw }
      middlewares:
        - retry: { max_attempts: 3 }
