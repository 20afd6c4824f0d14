# kind: output
# expect: error a `to` that can never reply is rejected when the route starts

output:
  request:
    to: { kafka: { topic: "audit", url: "localhost:9092" } }
    forward_to: { file: { path: "answers.jsonl" } }
