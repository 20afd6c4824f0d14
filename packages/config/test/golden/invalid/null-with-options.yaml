routes:
  orders:
    input: {file: {path: a}}
    output:
      null: {}
