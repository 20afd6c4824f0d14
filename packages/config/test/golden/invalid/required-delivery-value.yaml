routes:
  orders:
    input: {file: {path: a}}
    required_delivery: exactly_once
