routes:
  orders:
    input: {file: {path: a}}
    concurrency: ${MANY}
