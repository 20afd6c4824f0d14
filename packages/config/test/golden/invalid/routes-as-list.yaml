routes:
  - input: {file: {path: a}}
