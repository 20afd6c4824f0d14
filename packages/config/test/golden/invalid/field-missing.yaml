routes:
  orders:
    input:
      file: {format: csv}
