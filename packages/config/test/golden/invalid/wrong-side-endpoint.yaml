routes:
  orders:
    input:
      fanout: [{file: {path: a}}]
