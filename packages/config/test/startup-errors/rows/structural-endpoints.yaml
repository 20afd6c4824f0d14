- what: "fanout as an input"
  yaml: "{input: {fanout: [{memory: {topic: a}}]}}"
  error: ["fanout", "input"]
- what: "switch as an input"
  yaml: "{input: {switch: {metadata_key: k, cases: {x: {memory: {topic: a}}}}}}"
  error: ["switch", "input"]
- what: "request as an input"
  yaml: '{input: {request: {to: {http: {url: "http://h"}}, forward_to: {}}}}'
  error: ["request", "input"]
- what: "response as an input"
  yaml: "{input: {response: {}}}"
  error: ["response", "input"]
- what: "reader as an input"
  yaml: "{input: {reader: {memory: {topic: a}}}}"
  error: ["reader", "input"]
- what: "null as an input"
  yaml: "{input: null}"
  error: ["input"]
- what: "sequence as an output"
  yaml: "{output: {sequence: {endpoints: [{memory: {topic: b}}]}}}"
  error: ["sequence", "output"]
- what: "ref to an unregistered name"
  yaml: "{input: {ref: nosuch}}"
  error: ["nosuch"]
- what: "ref with a map"
  yaml: "{input: {ref: {name: q}}}"
  error: ["ref", "a string"]
- what: "a cycle of references"
  whole: document
  yaml: "{publishers: {x: {ref: y}, y: {ref: x}}, routes: {r: {input: {memory: {topic: a}}, output: {ref: x}}}}"
  error: ["refers to itself", 'ref "x"', 'ref "y"']
- what: "references nested too deep"
  whole: document
  yaml: "{publishers: {n0: {ref: n1}, n1: {ref: n2}, n2: {ref: n3}, n3: {ref: n4}, n4: {ref: n5}, n5: {ref: n6}, n6: {ref: n7}, n7: {ref: n8}, n8: {ref: n9}, n9: {ref: n10}, n10: {ref: n11}, n11: {ref: n12}, n12: {ref: n13}, n13: {ref: n14}, n14: {ref: n15}, n15: {ref: n16}, n16: {ref: n17}, n17: {ref: n18}, n18: {ref: n19}, n19: {ref: n20}, n20: {ref: n21}, n21: {ref: n22}, n22: {ref: n23}, n23: {ref: n24}, n24: {ref: n25}, n25: {ref: n26}, n26: {ref: n27}, n27: {ref: n28}, n28: {ref: n29}, n29: {ref: n30}, n30: {ref: n31}, n31: {ref: n32}, n32: {ref: n33}, n33: {ref: n34}, n34: {ref: n35}, n35: {ref: n36}, n36: {ref: n37}, n37: {ref: n38}, n38: {ref: n39}, n39: {ref: n40}, n40: {memory: {topic: b}}}, routes: {r: {input: {memory: {topic: a}}, output: {ref: n0}}}}"
  error: ['ref "n0"', "32"]
- what: "fanout that is not a list"
  yaml: "{output: {fanout: {memory: {topic: b}}}}"
  error: ["fanout", "list"]
- what: "empty fanout"
  yaml: "{output: {fanout: []}}"
  error: ["fanout"]
- what: "switch naming both modes"
  yaml: '{output: {switch: {metadata_key: k, cases: {x: {memory: {topic: b}}}, when: [{if: "a > 1", to: {memory: {topic: b}}}]}}}'
  error: ["switch", "metadata_key", "when"]
- what: "switch naming neither mode"
  yaml: "{output: {switch: {default: {memory: {topic: b}}}}}"
  error: ["switch", "metadata_key", "when"]
- what: "metadata_key without cases"
  yaml: "{output: {switch: {metadata_key: k, default: {memory: {topic: b}}}}}"
  error: ["switch.cases"]
- what: "cases without metadata_key"
  yaml: "{output: {switch: {cases: {x: {memory: {topic: b}}}}}}"
  error: ["switch.metadata_key"]
- what: "a when entry without to"
  yaml: '{output: {switch: {when: [{if: "a > 1"}]}}}'
  error: ["switch.when[0].to"]
- what: "a when entry without if"
  yaml: "{output: {switch: {when: [{to: {memory: {topic: b}}}]}}}"
  error: ["switch.when[0].if"]
- what: "indexed payload path in if"
  yaml: '{output: {switch: {when: [{if: "items[0].qty > 1", to: {memory: {topic: b}}}]}}}'
  error: ["switch.when[0].if"]
- what: "if that does not parse"
  yaml: '{output: {switch: {when: [{if: "a >", to: {memory: {topic: b}}}]}}}'
  error: ["switch.when[0].if"]
- what: "request without to"
  yaml: "{output: {request: {forward_to: {memory: {topic: b}}}}}"
  error: ["request.to"]
- what: "request without forward_to"
  yaml: '{output: {request: {to: {http: {url: "http://h"}}}}}'
  error: ["request.forward_to"]
- what: "request.to that can never reply"
  yaml: "{output: {request: {to: {file: {path: f}}, forward_to: {memory: {topic: b}}}}}"
  error: ["request.to", "file", "never replies"]
- what: "request.to that could reply, but is not configured to"
  yaml: '{output: {request: {to: {nats: {url: "nats://localhost", subject: s}}, forward_to: {memory: {topic: b}}}}}'
  error: ["request.to", "nats", "request_reply: true"]
- what: "an option for response"
  yaml: '{input: {http: {url: "127.0.0.1:8080"}}, output: {response: {status: 200}}}'
  error: ["response", "status"]
- what: "reader around something that is not a consumer"
  yaml: "{output: {reader: {fanout: [{memory: {topic: b}}]}}}"
  error: ["reader", "fanout"]
- what: "sequence without endpoints"
  yaml: "{input: {sequence: {cursor_id: c}}}"
  error: ["sequence.endpoints"]
- what: "sequence with an empty list"
  yaml: "{input: {sequence: {endpoints: []}}}"
  error: ["sequence.endpoints"]
- what: "a phase that cannot be an input"
  yaml: "{input: {sequence: {endpoints: [{memory: {topic: a}}, {response: {}}]}}}"
  error: ["sequence.endpoints[1]", "response"]
- what: "postgres_cdc with temporary_slot: true after another phase"
  yaml: '{input: {sequence: {endpoints: [{sqlx: {url: "postgres://u@localhost/s", table: t, cursor_column: id}}, {postgres_cdc: {url: "postgres://u@localhost/s", publication: p, temporary_slot: true}}]}}}'
  error: ["temporary_slot", "sequence.endpoints[1]", "temporary_slot: false"]
- what: "consume: capture_all with temporary_slot: true"
  yaml: '{input: {postgres_cdc: {url: "postgres://u@localhost/s", publication: p, consume: capture_all, temporary_slot: true}}}'
  error: ["temporary_slot", "consume: capture_all"]
- what: "phase marker of other endpoint types (given: the marker was stored for [file, kafka])"
  yaml: '{input: {sequence: {endpoints: [{file: {path: f}}, {nats: {url: "nats://localhost", stream: s, subject: s.a}}], cursor_id: c, checkpoint_store: /tmp/m.json}}}'
  error: ["cursor_id", "cursor_id"]
  start: plugins/standard/test/sequence/phases.test.ts
- what: "static without body"
  yaml: "{output: {static: {raw: true}}}"
  error: ["static.body"]
- what: "static.body with a malformed token"
  yaml: '{output: {static: "x ${gen:uuid"}}'
  error: ["static", "${gen:uuid"]
- what: "unknown filter in a token"
  yaml: '{output: {static: "${payload:a \x7c upper}"}}'
  error: ["${payload:a", "raw", "base64"]
- what: "unknown gen: or message: selector"
  yaml: '{output: {static: "${gen:ulid}"}}'
  error: ["${gen:ulid}", "uuid"]
- what: "${env:VAR} of a variable that is not set"
  yaml: '{output: {static: "${env:MQB_UNSET}"}}'
  error: ["MQB_UNSET"]
- what: "stream_buffer consumer without correlation_id"
  yaml: "{input: {stream_buffer: {topic: t}}}"
  error: ["stream_buffer.correlation_id"]
- what: "stream_buffer publisher with correlation_id"
  yaml: "{output: {stream_buffer: {topic: t, correlation_id: r1}}}"
  warning: ["stream_buffer.correlation_id", "publisher"]
- what: "stream_buffer without topic"
  yaml: "{output: {stream_buffer: {capacity: 5}}}"
  error: ["stream_buffer.topic"]
- what: "null: {}"
  yaml: "{output: {null: {}}}"
  error: ["null", "output: null"]
