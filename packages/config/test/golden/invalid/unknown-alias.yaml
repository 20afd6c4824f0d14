routes:
  orders:
    input: *common
