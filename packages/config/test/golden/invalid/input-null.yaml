routes:
  orders:
    input: null
