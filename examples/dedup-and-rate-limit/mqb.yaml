# Delivers each booking once, even across runs, at a limited rate.
routes:
  bookings:
    exit_on_empty: true
    input:
      file: { path: bookings.jsonl, format: raw }
      middlewares:
        - deduplication: { store: "file:out/seen", ttl_seconds: 86400, key: "${metadata:mqb.id}" }
        # Messages are identified by the booking number in the payload.
        - id: "${payload:booking}"
    output:
      file: { path: out/bookings.jsonl, format: raw }
      middlewares:
        # Small batches are merged, waiting at most 20 ms, ...
        - buffer: { max_messages: 100, max_delay_ms: 20 }
        # ... and no more than 500 messages pass in a second.
        - limiter: { messages_per_second: 500 }
