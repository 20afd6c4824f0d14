routes:
  orders:
    input:
      kafka: {url: "localhost:9092", topik: a, password: hunter2secret}
