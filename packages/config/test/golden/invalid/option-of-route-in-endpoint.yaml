routes:
  orders:
    input:
      memory:
        topic: a
        batch_size: 5
