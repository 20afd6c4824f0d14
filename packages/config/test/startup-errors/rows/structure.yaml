- what: "middlewares inside the endpoint type instead of next to it"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092", middlewares: [{metrics: {}}]}}}'
  error: ["kafka", "middlewares", "next to the endpoint type"]
- what: "a route option inside an endpoint"
  yaml: "{input: {memory: {topic: a, concurrency: 4}}}"
  error: ["memory", "concurrency"]
- what: "unknown field of a route"
  yaml: "{concurency: 4}"
  error: ["concurency", "concurrency"]
- what: "unknown field of an endpoint"
  yaml: "{output: {memory: {topic: b, capasity: 5}}}"
  error: ["memory", "capasity", "capacity"]
- what: "unknown field of a middleware"
  yaml: "{output: {memory: {topic: b}, middlewares: [{buffer: {max_messages: 1, max_delay_ms: 0, max_size: 5}}]}}"
  error: ["buffer", "max_size"]
- what: "unknown endpoint key, nothing registered under it"
  yaml: '{output: {kafak: {topic: b, url: "localhost:9092"}}}'
  error: ["kafak", "kafka"]
  never: ["localhost:9092"]
- what: "unknown middleware key, nothing registered under it"
  yaml: "{output: {memory: {topic: b}, middlewares: [{retrry: {max_attempts: 2}}]}}"
  error: ["retrry", "retry"]
- what: "two endpoint types in one endpoint"
  yaml: "{output: {memory: {topic: b}, file: {path: f}}}"
  error: ["memory", "file"]
- what: "an input with no endpoint type ({} is only an output)"
  yaml: "{input: {}}"
  error: ["input"]
- what: "a route without input"
  whole: route
  yaml: "{output: {memory: {topic: b}}}"
  error: ["input"]
- what: "a middleware entry with two keys"
  yaml: "{output: {memory: {topic: b}, middlewares: [{retry: {}, delay: {delay_ms: 1}}]}}"
  error: ["retry", "delay", "middlewares[0]"]
- what: "middlewares as a map by name (numeric keys are what env overrides make and are fine)"
  yaml: "{output: {memory: {topic: b}, middlewares: {retry: {}}}}"
  error: ["middlewares", "list"]
- what: "two routes under one name"
  whole: document
  yaml: "{routes: {orders: {input: {memory: {topic: a}}}, orders: {input: {memory: {topic: c}}}}}"
  error: ["orders", "twice"]
