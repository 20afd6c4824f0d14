- what: "transport URL of another scheme"
  yaml: '{input: {memory: {url: "http://h/q"}}}'
  error: ["http://h/q", "memory://"]
- what: "empty transport URL"
  yaml: '{input: {memory: {url: ""}}}'
  error: ["memory"]
- what: "relative unix:// path"
  yaml: '{input: {memory: {url: "unix://run/q.sock"}}}'
  error: ["unix://run/q.sock", "absolute"]
- what: "unix:// on Windows"
  yaml: '{input: {memory: {url: "unix:///run/q.sock"}}}'
  error: ["unix:///run/q.sock"]
  start: plugins/standard/test/memory/ipc/address.test.ts
- what: "pipe:// on Unix"
  yaml: '{input: {memory: {url: "pipe://q"}}}'
  error: ["pipe://q"]
- what: "subscribe_mode on an IPC consumer"
  yaml: '{input: {memory: {url: "ipc:///tmp/q.sock", subscribe_mode: true}}}'
  error: ["memory", "subscribe_mode", "ipc:///tmp/q.sock"]
- what: "subscribe_mode on an IPC publisher"
  yaml: '{output: {memory: {url: "ipc:///tmp/q.sock", subscribe_mode: true}}}'
  error: ["memory", "subscribe_mode", "ipc:///tmp/q.sock"]
- what: "request_reply on an IPC publisher"
  yaml: '{output: {memory: {url: "ipc:///tmp/q.sock", request_reply: true}}}'
  error: ["memory", "request_reply", "ipc:///tmp/q.sock"]
- what: "memory with neither topic nor url"
  yaml: "{input: {memory: {capacity: 5}}}"
  error: ["memory.topic"]
- what: "a second consumer on a live socket (given: another process listens on it)"
  yaml: '{input: {memory: {url: "ipc:///tmp/q.sock"}}}'
  error: ["another consumer is listening on the socket"]
  start: plugins/standard/test/memory/ipc/processes.e2e.test.ts
- what: ".. in an ipc:// name"
  yaml: '{input: {memory: {url: "ipc://../q"}}}'
  error: ["ipc://../q"]
- what: "one topic used as a queue and with subscribe_mode"
  whole: document
  yaml: "{routes: {queue: {input: {memory: {topic: t}}}, r: {input: {memory: {topic: t, subscribe_mode: true}}}}}"
  error: ["r.input", "memory", "t", "subscribe_mode", "queue"]
