routes:
  orders:
    input:
      file:
        path: C: data
