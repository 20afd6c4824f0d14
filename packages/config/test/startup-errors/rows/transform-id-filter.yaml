- what: "schema and schema_file together"
  yaml: "{input: {memory: {topic: a}, middlewares: [{transform: {schema: {type: object}, schema_file: s.json}}]}}"
  error: ["schema", "schema_file"]
- what: "schema as a string holding JSON"
  yaml: '{input: {memory: {topic: a}, middlewares: [{transform: {schema: ''{"type":"object"}''}}]}}'
  error: ["transform.schema", "schema_file"]
- what: "schema_file that does not exist"
  yaml: "{input: {memory: {topic: a}, middlewares: [{transform: {schema_file: nowhere.json}}]}}"
  error: ["nowhere.json", "ENOENT"]
  start: plugins/transform/test/schema-file.test.ts
- what: "schema_file that is not JSON (given: the file holds text)"
  yaml: "{input: {memory: {topic: a}, middlewares: [{transform: {schema_file: notes.txt}}]}}"
  error: ["notes.txt", "JSON"]
  start: plugins/transform/test/schema-file.test.ts
- what: "a mapping path that does not parse"
  yaml: '{input: {memory: {topic: a}, middlewares: [{transform: {mapping: {x: "$.items["}}}]}}'
  error: ["transform.mapping.x", "$.items["]
- what: "a mapping rule with a key other than path, default, required"
  yaml: '{input: {memory: {topic: a}, middlewares: [{transform: {mapping: {x: {from: "$.a"}}}}]}}'
  error: ["transform.mapping.x", "from"]
- what: "transform.expression that does not parse"
  yaml: '{input: {memory: {topic: a}, middlewares: [{transform: {expression: "{ a: "}}]}}'
  error: ["transform.expression", ":1:"]
- what: "transform.on_error outside its values"
  yaml: "{input: {memory: {topic: a}, middlewares: [{transform: {on_error: drop}}]}}"
  error: ["transform.on_error", "drop", "reject", "pass_through"]
- what: "id: malformed template"
  yaml: '{input: {memory: {topic: a}, middlewares: [{id: "${payload:order_id"}]}}'
  error: ["id", "${payload:order_id"]
- what: "id: no token at all"
  yaml: "{input: {memory: {topic: a}, middlewares: [{id: orders}]}}"
  error: ["id", "orders", "no ${...} token"]
- what: "id: only an escaped token"
  yaml: '{input: {memory: {topic: a}, middlewares: [{id: "$${payload:n}"}]}}'
  error: ["id", "$${payload:n}"]
- what: "id: only a token of an unknown namespace (stays literal, so a constant)"
  yaml: '{input: {memory: {topic: a}, middlewares: [{id: "${body:n}"}]}}'
  error: ["id", "${body:n}"]
- what: "id as a map"
  yaml: '{input: {memory: {topic: a}, middlewares: [{id: {template: "${payload:n}"}}]}}'
  error: ["id", "a string"]
- what: "filter map without expression"
  yaml: "{input: {memory: {topic: a}, middlewares: [{filter: {on_error: drop}}]}}"
  error: ["filter.expression"]
- what: "filter: expression that does not parse"
  yaml: '{input: {memory: {topic: a}, middlewares: [{filter: "amount >"}]}}'
  error: ["filter", "amount >"]
- what: "filter: only assignments"
  yaml: '{input: {memory: {topic: a}, middlewares: [{filter: "amount = 100; paid = true"}]}}'
  error: ["filter", "tests nothing"]
- what: "filter: indexed payload path"
  yaml: '{input: {memory: {topic: a}, middlewares: [{filter: "items[0].qty > 1"}]}}'
  error: ["filter", "items[0].qty"]
- what: "filter.on_error outside its values"
  yaml: '{input: {memory: {topic: a}, middlewares: [{filter: {expression: "a > 1", on_error: skip}}]}}'
  error: ["filter.on_error", "fail", "drop"]
- what: "an object_store sink on name_by: auto, also nested, behind a switch without a default"
  yaml: '{input: {kafka: {topic: a, url: "localhost:9092"}}, output: {switch: {when: [{if: "a > 1", to: {object_store: {url: "s3://b/p"}}}]}}}'
  note: ["write_time", "removes messages"]
