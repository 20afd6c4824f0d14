- what: "neither store nor sled_path"
  yaml: "{input: {memory: {topic: a}, middlewares: [{deduplication: {ttl_seconds: 60}}]}}"
  error: ["deduplication", "store", "sled_path"]
- what: "both store and sled_path"
  yaml: '{input: {memory: {topic: a}, middlewares: [{deduplication: {store: "memory://", sled_path: /tmp/d, ttl_seconds: 60}}]}}'
  error: ["store", "sled_path"]
- what: "no ttl_seconds"
  yaml: '{input: {memory: {topic: a}, middlewares: [{deduplication: {store: "memory://"}}]}}'
  error: ["deduplication.ttl_seconds"]
- what: "store with an unknown scheme"
  yaml: '{input: {memory: {topic: a}, middlewares: [{deduplication: {store: "memcached://localhost/0", ttl_seconds: 60}}]}}'
  error: ["deduplication.store", "memcached"]
- what: "key that is a malformed template"
  yaml: '{input: {memory: {topic: a}, middlewares: [{deduplication: {store: "memory://", ttl_seconds: 60, key: "${payload:n"}}]}}'
  error: ["deduplication.key", "${payload:n"]
- what: "no key over a source that mints a fresh id at each read"
  yaml: '{input: {file: {path: in.jsonl, format: raw}, middlewares: [{deduplication: {store: "memory://", ttl_seconds: 60}}]}}'
  warning: ["deduplication", "key", "message_id", "file"]
- what: "weak_join without group_by"
  yaml: "{input: {memory: {topic: a}, middlewares: [{weak_join: {expected_count: 2, timeout_ms: 100}}]}}"
  error: ["weak_join.group_by"]
- what: "weak_join without expected_count"
  yaml: "{input: {memory: {topic: a}, middlewares: [{weak_join: {group_by: k, timeout_ms: 100}}]}}"
  error: ["weak_join.expected_count"]
- what: "weak_join without timeout_ms"
  yaml: "{input: {memory: {topic: a}, middlewares: [{weak_join: {group_by: k, expected_count: 2}}]}}"
  error: ["weak_join.timeout_ms"]
- what: "weak_join.on_timeout outside its values"
  yaml: "{input: {memory: {topic: a}, middlewares: [{weak_join: {group_by: k, expected_count: 2, timeout_ms: 100, on_timeout: drop}}]}}"
  error: ["weak_join.on_timeout", "fire", "discard"]
- what: "weak_join.ack outside its values"
  yaml: "{input: {memory: {topic: a}, middlewares: [{weak_join: {group_by: k, expected_count: 2, timeout_ms: 100, ack: never}}]}}"
  error: ["weak_join.ack", "on_join", "on_receive"]
