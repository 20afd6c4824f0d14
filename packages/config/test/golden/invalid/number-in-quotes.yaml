routes:
  orders:
    input:
      memory: {topic: a, capacity: "100"}
