routes:
  orders:
    input:
      file:
        path: a.csv
        format: csv
        csv: {header: false}
