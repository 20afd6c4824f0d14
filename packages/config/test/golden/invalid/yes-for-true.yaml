routes:
  orders:
    input:
      memory: {topic: a, subscribe_mode: yes}
