routes:
  orders:
    input: {flie: {path: a}}
