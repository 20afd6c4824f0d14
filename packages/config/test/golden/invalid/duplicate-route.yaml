orders:
  input: {file: {path: a}}
orders:
  input: {file: {path: b}}
