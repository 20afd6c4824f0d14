routes:
  orders:
    input: {file: {path: a}}
    input: {file: {path: b}}
