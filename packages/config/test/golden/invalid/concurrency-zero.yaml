routes:
  orders:
    input: {file: {path: a}}
    concurrency: 0
