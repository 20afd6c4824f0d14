# Writes orders to a CSV file. Unwanted orders are filtered, transient failures are retried, and permanent ones are
# dead-lettered with the reason. The last entry of a middleware list sees a message first.
routes:
  orders:
    exit_on_empty: true
    # Enables random_panic.
    allow_fault_injection: true
    input:
      file: { path: orders.jsonl, format: raw }
      middlewares:
        - filter: 'status != "test"'
    output:
      file: { path: out/orders.csv, format: csv, csv: { columns: [order, amount] } }
      middlewares:
        # Simulates a network failure on the first write, which retry repeats.
        - random_panic: { mode: timeout, trigger_on_message: 1 }
        # The timeout of each attempt.
        - timeout: { timeout_ms: 5000 }
        - retry: { max_attempts: 3, initial_interval_ms: 10 }
        - dlq:
            endpoint: { file: { path: out/rejected.jsonl, format: raw } }
            # More dead letters than this fail the route.
            stop_after: 10
