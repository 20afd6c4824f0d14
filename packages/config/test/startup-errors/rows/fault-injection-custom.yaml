- what: "random_panic in a route without allow_fault_injection"
  yaml: "{input: {memory: {topic: a}, middlewares: [{random_panic: {mode: nack}}]}}"
  note: ["random_panic", "allow_fault_injection"]
- what: "random_panic.mode outside its values"
  yaml: "{allow_fault_injection: true, input: {memory: {topic: a}, middlewares: [{random_panic: {mode: explode}}]}}"
  error: ["random_panic.mode", "panic", "disconnect", "timeout", "json_format_error", "nack"]
- what: "trigger_on_message: 0 (1-indexed)"
  yaml: "{allow_fault_injection: true, input: {memory: {topic: a}, middlewares: [{random_panic: {trigger_on_message: 0}}]}}"
  error: ["random_panic.trigger_on_message"]
- what: "custom middleware without name"
  yaml: "{input: {memory: {topic: a}, middlewares: [{custom: {config: {}}}]}}"
  error: ["custom.name"]
- what: "custom middleware without config"
  yaml: "{input: {memory: {topic: a}, middlewares: [{custom: {name: my_enricher}}]}}"
  error: ["custom.config"]
- what: "custom middleware whose name is not registered"
  yaml: "{input: {memory: {topic: a}, middlewares: [{custom: {name: nosuch, config: {}}}]}}"
  error: ["nosuch"]
- what: "custom endpoint without name"
  yaml: "{output: {custom: {config: {}}}}"
  error: ["custom.name"]
- what: "custom endpoint without config"
  yaml: "{output: {custom: {name: my_sink}}}"
  error: ["custom.config"]
- what: "custom endpoint whose name is not registered"
  yaml: "{output: {custom: {name: nosuch, config: {}}}}"
  error: ["nosuch"]
