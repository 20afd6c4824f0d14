log_levl: debug
routes:
  orders:
    input: {file: {path: a}}
