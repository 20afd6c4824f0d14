route:
  orders:
    input: {file: {path: a}}
