routes:
  orders:
    input: {memory: {url: "http://host/queue"}}
