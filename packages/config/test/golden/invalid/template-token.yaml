routes:
  orders:
    input: {static: "${gen:ulid}"}
