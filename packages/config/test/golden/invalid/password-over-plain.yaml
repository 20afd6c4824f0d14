routes:
  orders:
    input: {file: {path: a}}
    output:
      amqp: {url: "amqp://app:${PASSWORD}@broker.example", queue: orders}
