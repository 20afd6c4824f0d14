routes:
  orders:
    input: {kafka: {url: "localhost:9092", topic: a}}
