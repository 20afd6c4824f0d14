routes:
  orders:
    input: {memory: {topic: a}}
    output: {memory: {topic: b, request_reply: true, request_timeout_ms: 30s}}
