routes:
  orders:
    input:
      file: {path: a}
      middlewares:
        - filter: "amount > 100 andd paid"
