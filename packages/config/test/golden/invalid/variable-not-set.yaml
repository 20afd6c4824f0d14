routes:
  orders:
    input:
      kafka: {url: "${BROKER}", topic: orders}
