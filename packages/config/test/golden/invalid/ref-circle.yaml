publishers:
  a: {ref: b}
  b: {ref: a}
routes:
  orders:
    input: {file: {path: in}}
    output: {ref: a}
