routes:
  orders:
    input: {memory: {topic: a}}
    output: {file: {path: out.jsonl}}
    required_delivery: at_least_once
