routes:
  orders:
    input:
      file:
        path: ${EMPTY}
