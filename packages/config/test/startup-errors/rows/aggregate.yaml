- what: "neither store nor consistency: single_writer"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["aggregate.store", "consistency: single_writer"]
- what: "read_only without a store, even with single_writer"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, read_only: true, key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["read_only", "store"]
- what: "neither key nor entries"
  yaml: "{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, into: s, fields: {n: count}}}]}}"
  error: ["aggregate.key", "aggregate.entries"]
- what: "key without into"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", fields: {n: count}}}]}}'
  error: ["aggregate.into"]
- what: "key with neither expression nor fields"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s}}]}}'
  error: ["expression", "fields"]
- what: "expression and fields together"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, expression: "1", fields: {n: count}}}]}}'
  error: ["expression", "fields"]
- what: "fields with output"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {n: count}, output: state.n}}]}}'
  error: ["output", "fields"]
- what: "an entry without key"
  yaml: "{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, entries: [{into: s, fields: {n: count}}]}}]}}"
  error: ["aggregate.entries[0].key"]
- what: "unknown built-in aggregate"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: median(v)}}}]}}'
  error: ["fields.m", "median", "ema"]
- what: "ema with alpha 0"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: "ema(v, 0)"}}}]}}'
  error: ["fields.m", "0 < alpha <= 1"]
- what: "ema with alpha above 1"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: "ema(v, 1.5)"}}}]}}'
  error: ["fields.m", "0 < alpha <= 1"]
- what: "a half-life with an unknown unit"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: "ema(v, 5y)"}}}]}}'
  error: ["fields.m", "ms, s, m, h"]
- what: "sum without a path"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: sum()}}}]}}'
  error: ["fields.m", "path"]
- what: "ema without alpha or half-life"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: ema(v)}}}]}}'
  error: ["fields.m", "alpha"]
- what: "decayed_count with a plain number"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: decayed_count(10)}}}]}}'
  error: ["fields.m", "half-life"]
- what: "count with an argument"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, fields: {m: count(v)}}}]}}'
  error: ["fields.m", "count"]
- what: "store with an unsupported scheme"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {store: "ftp://localhost/db", key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["aggregate.store", "ftp", "mysql", "postgres", "sqlite"]
- what: "consistency outside its values"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: strong, key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["aggregate.consistency", "shared", "single_writer"]
- what: "emit outside its values"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, emit: both, key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["aggregate.emit", "updated", "previous"]
- what: "on_error outside its values"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, on_error: ignore, key: "${payload:k}", into: s, fields: {n: count}}}]}}'
  error: ["aggregate.on_error", "drop", "fail", "skip"]
- what: "expression that does not parse"
  yaml: '{input: {memory: {topic: a}, middlewares: [{aggregate: {consistency: single_writer, key: "${payload:k}", into: s, expression: "{ n: "}}]}}'
  error: ["aggregate.expression"]
