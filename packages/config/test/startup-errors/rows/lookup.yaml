- what: "neither from nor entries"
  yaml: "{input: {memory: {topic: a}, middlewares: [{lookup: {into: x}}]}}"
  error: ["lookup.from", "lookup.entries"]
- what: "from without into"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {http: {url: "http://h"}}}}]}}'
  error: ["lookup.into"]
- what: 'into: ""'
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {http: {url: "http://h"}}, into: ""}}]}}'
  error: ["lookup.into", "empty"]
- what: "an entry without into"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {entries: [{from: {http: {url: "http://h"}}}]}}]}}'
  error: ["lookup.entries[0].into"]
- what: "an entry without from"
  yaml: "{input: {memory: {topic: a}, middlewares: [{lookup: {entries: [{into: x}]}}]}}"
  error: ["lookup.entries[0].from"]
- what: "into: $ together with entries"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {http: {url: "http://h"}}, into: $, entries: [{from: {http: {url: "http://h"}}, into: x}]}}]}}'
  error: ["into: $", "only lookup"]
- what: "an entry with into: $ next to another entry"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {entries: [{from: {http: {url: "http://h"}}, into: x}, {from: {http: {url: "http://h"}}, into: $}]}}]}}'
  error: ["lookup.entries[1].into", "only lookup"]
- what: "a malformed template in metadata"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {http: {url: "http://h"}}, metadata: {http_path: "/u/${payload:id"}, into: x}}]}}'
  error: ["lookup.metadata.http_path", "${payload:id"]
- what: "batched SQL lookup with another token"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {sqlx: {url: "postgres://localhost/c", table: t, lookup_query: "SELECT id FROM t WHERE id IN (${payload:id}) AND org = ${payload:org}"}}, into: x}}]}}'
  error: ["lookup_query", "${payload:org}"]
- what: "batched SQL lookup with a plain LIMIT"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {sqlx: {url: "postgres://localhost/c", table: t, lookup_query: "SELECT id FROM t WHERE id IN (${payload:id}) LIMIT 1"}}, into: x}}]}}'
  error: ["lookup_query", "LIMIT"]
- what: "a lookup_query that writes"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {sqlx: {url: "postgres://localhost/c", table: t, lookup_query: "INSERT INTO t (id) VALUES (${payload:id}) RETURNING id"}}, into: x}}]}}'
  note: ["lookup_query"]
- what: "batched find with another token"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, find: ''{"_id": {"$in": ["${payload:id}"]}, "org": "${payload:org}"}''}}, into: x}}]}}'
  error: ["find", "${payload:org}"]
- what: "find that is not JSON"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, find: ''{"_id": ''}}, into: x}}]}}'
  error: ["find"]
- what: "find and aggregate_query together"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, find: ''{}'', aggregate_query: ''[]''}}, into: x}}]}}'
  error: ["find", "aggregate_query"]
- what: "$limit in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$limit": 1}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$limit"]
- what: "$skip in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$skip": 1}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$skip"]
- what: "$sample in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$sample": {"size": 1}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$sample"]
- what: "$count in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$count": "n"}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$count"]
- what: "$facet in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$facet": {"a": []}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$facet"]
- what: "$bucket in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$bucket": {"groupBy": "$p", "boundaries": [0, 9]}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$bucket"]
- what: "$bucketAuto in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$bucketAuto": {"groupBy": "$p", "buckets": 2}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$bucketAuto"]
- what: "$sortByCount in a batched pipeline"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$sortByCount": "$p"}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$sortByCount"]
- what: "$group not keyed by the $in field"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$group": {"_id": "$day", "n": {"$sum": 1}}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$group", "k"]
- what: "$setWindowFields not partitioned by the $in field"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}}}, {"$setWindowFields": {"partitionBy": "$day", "output": {}}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "$setWindowFields", "k"]
- what: "batched pipeline with another token"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''[{"$match": {"k": {"$in": ["${payload:k}"]}, "org": "${payload:org}"}}]''}}, into: x}}]}}'
  error: ["aggregate_query", "${payload:org}"]
- what: "aggregate_query that is not a JSON array"
  yaml: '{input: {memory: {topic: a}, middlewares: [{lookup: {from: {mongodb: {url: "mongodb://localhost", database: d, collection: c, aggregate_query: ''{"$match": {}}''}}, into: x}}]}}'
  error: ["aggregate_query", "array"]
