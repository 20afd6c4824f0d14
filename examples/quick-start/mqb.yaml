routes:
  orders:
    from: examples/quick-start/orders.csv
    steps: # run in this order
      - filter: customer != 'test'
      - edit: { remove: note }
    to: sqlite://shop.db?table=orders
    exit_on_empty: true # omit it to follow the file
