- what: "naming_pattern with a literal prefix"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "c-{seq:09}"}}}'
  error: ["naming_pattern", "c-{seq:09}", "must start with {seq}"]
- what: "naming_pattern beginning with another placeholder"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{timestamp}_{seq}"}}}'
  error: ["naming_pattern", "{timestamp}_{seq}"]
- what: "naming_pattern without a sequence"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{message_id}"}}}'
  error: ["naming_pattern", "{seq}"]
- what: "a digit right after the sequence (placeholder)"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{seq:09}{timestamp}"}}}'
  error: ["naming_pattern", "not a digit"]
- what: "a digit right after the sequence (literal)"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{seq:09}0_{timestamp}"}}}'
  error: ["naming_pattern", "not a digit"]
- what: "unpadded {seq}"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{seq}"}}}'
  warning: ["naming_pattern"]
- what: "the two extensions equal, sink"
  yaml: "{output: {dir_spool: {path: /tmp/s, payload_extension: json, metadata_extension: json}}}"
  error: ["payload_extension", "metadata_extension"]
- what: "the two extensions equal, source"
  yaml: "{input: {dir_spool: {path: /tmp/s, payload_extension: json, metadata_extension: json}}}"
  error: ["payload_extension", "metadata_extension"]
- what: "control file ending in payload_extension"
  yaml: "{output: {dir_spool: {path: /tmp/s, done_file: finished.bin}}}"
  error: ["done_file", "finished.bin", "payload_extension"]
- what: "control file ending in metadata_extension"
  yaml: "{output: {dir_spool: {path: /tmp/s, producer_file: owner.json}}}"
  error: ["producer_file", "owner.json", "metadata_extension"]
- what: "control file ending in .tmp"
  yaml: "{input: {dir_spool: {path: /tmp/s, consumer_file: reader.tmp}}}"
  error: ["consumer_file", "reader.tmp", ".tmp"]
- what: "two control files under one name"
  yaml: "{output: {dir_spool: {path: /tmp/s, done_file: LOCK, producer_file: LOCK}}}"
  error: ["done_file", "producer_file", "LOCK"]
- what: "two control files that differ in case only"
  yaml: "{input: {dir_spool: {path: /tmp/s, done_file: Lock, consumer_file: LOCK}}}"
  error: ["done_file", "consumer_file", "Lock", "LOCK", "case-insensitively"]
- what: "a control file colliding with the default of another role"
  yaml: "{output: {dir_spool: {path: /tmp/s, done_file: producer}}}"
  error: ["done_file", "producer_file"]
- what: "a control file shaped like a shard"
  yaml: '{output: {dir_spool: {path: /tmp/s, shard_depth: 2, shard_width: 3, done_file: "000"}}}'
  error: ["done_file", "000", "shard_width"]
- what: "sharding with an unpadded sequence"
  yaml: '{output: {dir_spool: {path: /tmp/s, shard_depth: 2, shard_width: 3, naming_pattern: "{seq}_x"}}}'
  error: ["naming_pattern", "shard_depth", "shard_width"]
- what: "sharding with a sequence that leaves no room for the file name"
  yaml: "{output: {dir_spool: {path: /tmp/s, shard_depth: 3, shard_width: 3}}}"
  error: ["naming_pattern", "9"]
- what: "sharding with a sequence narrower than depth times width"
  yaml: '{output: {dir_spool: {path: /tmp/s, shard_depth: 2, shard_width: 3, naming_pattern: "{seq:04}"}}}'
  error: ["naming_pattern", "4", "6"]
- what: "the producer role is held (given: a live process owns /tmp/s/PRODUCER)"
  yaml: "{output: {dir_spool: {path: /tmp/s, claim: exclusive}}}"
  error: ["is held by process"]
  start: plugins/dir-spool/test/spool.e2e.test.ts
- what: "the consumer role is held (given: a live process owns /tmp/s/CONSUMER)"
  yaml: "{input: {dir_spool: {path: /tmp/s, claim: exclusive}}}"
  error: ["is held by process"]
  start: plugins/dir-spool/test/spool.e2e.test.ts
- what: "the role is held, claim: warn"
  yaml: "{output: {dir_spool: {path: /tmp/s, claim: warn}}}"
  warning: ["is held by process"]
  start: plugins/dir-spool/test/spool.e2e.test.ts
- what: "drain_on_read: false while a draining consumer holds the directory"
  yaml: "{input: {dir_spool: {path: /tmp/s, drain_on_read: false}}}"
  warning: ["is being drained by process"]
  start: plugins/dir-spool/test/spool.e2e.test.ts
- what: "subdirectories the reader is not set up to enter (given: /tmp/s/000/000 exists)"
  yaml: "{input: {dir_spool: {path: /tmp/s, shard_depth: 0}}}"
  warning: ["shard_depth", "shard_width"]
  start: plugins/dir-spool/test/spool.e2e.test.ts
- what: "claim outside its values"
  yaml: "{output: {dir_spool: {path: /tmp/s, claim: maybe}}}"
  error: ["claim", "exclusive", "warn", "off"]
- what: "emit_done outside its values"
  yaml: "{output: {dir_spool: {path: /tmp/s, emit_done: always}}}"
  error: ["emit_done", "never", "success", "end"]
- what: "naming_pattern with a path separator"
  yaml: '{output: {dir_spool: {path: /tmp/s, naming_pattern: "{seq:09}/x"}}}'
  error: ["naming_pattern"]
