- what: "dlq without endpoint"
  yaml: "{output: {memory: {topic: b}, middlewares: [{dlq: {}}]}}"
  error: ["dlq.endpoint"]
- what: "dlq.endpoint that cannot be an output"
  yaml: "{output: {memory: {topic: b}, middlewares: [{dlq: {endpoint: {sequence: {endpoints: [{memory: {topic: c}}]}}}}]}}"
  error: ["dlq.endpoint", "sequence"]
- what: "retry field of the wrong type"
  yaml: "{output: {memory: {topic: b}, middlewares: [{retry: {max_attempts: many}}]}}"
  error: ["retry.max_attempts", "integer"]
- what: "buffer without max_messages"
  yaml: "{output: {memory: {topic: b}, middlewares: [{buffer: {max_delay_ms: 5}}]}}"
  error: ["buffer.max_messages"]
- what: "buffer without max_delay_ms"
  yaml: "{output: {memory: {topic: b}, middlewares: [{buffer: {max_messages: 5}}]}}"
  error: ["buffer.max_delay_ms"]
- what: "buffer with route concurrency above 1"
  yaml: "{concurrency: 4, output: {memory: {topic: b}, middlewares: [{buffer: {max_messages: 5, max_delay_ms: 5}}]}}"
  warning: ["buffer", "concurrency", "order", "concurrency: 1"]
- what: "limiter rate 0"
  yaml: "{output: {memory: {topic: b}, middlewares: [{limiter: {messages_per_second: 0}}]}}"
  error: ["limiter.messages_per_second", "> 0", "0"]
- what: "limiter rate below 0"
  yaml: "{output: {memory: {topic: b}, middlewares: [{limiter: {messages_per_second: -5}}]}}"
  error: ["limiter.messages_per_second", "> 0", "-5"]
- what: "limiter without a rate"
  yaml: "{output: {memory: {topic: b}, middlewares: [{limiter: {}}]}}"
  error: ["limiter.messages_per_second"]
- what: "delay without delay_ms"
  yaml: "{output: {memory: {topic: b}, middlewares: [{delay: {}}]}}"
  error: ["delay.delay_ms"]
- what: "timeout without timeout_ms"
  yaml: "{output: {memory: {topic: b}, middlewares: [{timeout: {}}]}}"
  error: ["timeout.timeout_ms"]
