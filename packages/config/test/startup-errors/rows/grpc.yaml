- what: "dynamic source on a client-streaming method (given: M is one)"
  yaml: '{input: {grpc: {url: "https://h:443", descriptor_set_path: proto/events.bin, service_name: e.S, method_name: M}}}'
  error: ["e.S/M", "client streaming"]
  start: plugins/grpc/test/dynamic.e2e.test.ts
- what: "dynamic source on a bidirectional method (given: M is one)"
  yaml: '{input: {grpc: {url: "https://h:443", descriptor_set_path: proto/events.bin, service_name: e.S, method_name: M}}}'
  error: ["e.S/M", "bidirectional"]
  start: plugins/grpc/test/dynamic.e2e.test.ts
- what: "request on an output"
  yaml: '{output: {grpc: {url: "https://h:443", descriptor_set_path: proto/events.bin, service_name: e.S, method_name: M, request: {topic: x}}}}'
  error: ["grpc.request", "the published messages are the requests"]
- what: "dynamic output on a server-streaming method (given: M is one)"
  yaml: '{output: {grpc: {url: "https://h:443", descriptor_set_path: proto/events.bin, service_name: e.S, method_name: M}}}'
  error: ["e.S/M", "server streaming"]
  start: plugins/grpc/test/dynamic.e2e.test.ts
- what: "descriptor without method_name"
  yaml: '{input: {grpc: {url: "https://h:443", descriptor_set_path: proto/events.bin, service_name: e.S}}}'
  error: ["grpc.method_name"]
- what: "descriptor file missing, or without the service or method"
  yaml: '{input: {grpc: {url: "https://h:443", descriptor_set_path: nowhere.bin, service_name: e.S, method_name: M}}}'
  error: ["nowhere.bin"]
  start: plugins/grpc/test/dynamic.e2e.test.ts
- what: "bearer_token without a descriptor"
  yaml: '{output: {grpc: {url: "https://h:443", bearer_token: t}}}'
  error: ["grpc.bearer_token", "dynamic mode"]
