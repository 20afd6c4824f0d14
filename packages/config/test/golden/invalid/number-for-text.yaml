routes:
  orders:
    input: {memory: {topic: 42}}
