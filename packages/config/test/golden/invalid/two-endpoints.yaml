routes:
  orders:
    input:
      file: {path: a}
      memory: {topic: b}
