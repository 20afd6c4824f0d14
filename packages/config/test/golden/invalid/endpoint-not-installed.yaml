routes:
  orders:
    input: {rocketmq: {topic: a}}
