routes:
  orders:
    input:
      file: {path: a, fsync: batch}
