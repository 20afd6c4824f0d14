routes:
  orders:
    input: {file: {path: a}}
    output: {ref: archive}
