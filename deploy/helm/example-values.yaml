image: { repository: registry.example.com/mqb, tag: "0.3.0" }
replicas: 3
existingSecrets: [orders-database] # provides DATABASE_URL
config:
  routes:
    orders:
      input:
        kafka: { url: "kafka:9092", topic: orders, group_id: orders-to-postgres }
      output:
        # Change events are dead-lettered. With apply_changes: true, every producer of the topic could delete rows.
        sqlx: { url: "${DATABASE_URL}", table: orders, columns: auto, key: id }
        middlewares:
          - retry: { max_attempts: 5 }
          - dlq: { endpoint: { kafka: { url: "kafka:9092", topic: orders-dead-letters } } }
